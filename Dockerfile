# DistKV for a machine that does not run Linux; see docs/installation.md.
FROM rust:1-bookworm AS build
WORKDIR /distkv
COPY . .
# A checkout on Windows has a file with the name of the target in place of each symbolic link.
RUN grep -rlx '\.\./[a-z./]*' src | while read -r link; do ln -sf "$(cat "$link")" "$link"; done
RUN cargo install --locked --path . --root /usr/local

FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends iproute2 && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/distkv /usr/local/bin/
WORKDIR /data
ENTRYPOINT ["distkv"]
