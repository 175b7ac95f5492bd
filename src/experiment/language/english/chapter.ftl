## The original thesis

# It is the value of every placeholder for the thesis, except in LaTeX, which has a citation there.
thesis-name = the thesis
