"use strict";
const all = (what, within = document) => [...within.querySelectorAll(what)];
const byId = (id) => document.getElementById(id);
const figures = all("figure");
// The headings of the columns that name a point, which a tooltip omits.
const nameHeads = Object.values(document.querySelector("main").dataset);

// The points of a figure are the rows of its table, at the positions that its drawing records.
function pointsOf(figure) {
  const [table, svg] = [figure.querySelector("table"), figure.querySelector("svg")];
  const heads = all("th", table).map((head) => head.textContent.trim());
  const rows = all("tbody tr", table);
  const isOn = (series) => !series || !figure.querySelector(`[data-of="${series}"][aria-pressed=false]`);
  return svg.dataset.at.split(" ").map((at, row) => {
    const [x, y, series] = at.split(",");
    const say = () => [...rows[row].cells].map((cell, column) => [heads[column], cell.textContent.trim()])
      .filter(([, text]) => text && text !== "-")
      .map(([head, text]) => (nameHeads.includes(head) ? text : `${head}: ${text}`)).join("\n");
    return { x: +x, y: +y, isOn: isOn(series), say };
  });
}

function hide() {
  all(".tip, .here").forEach((old) => old.remove());
}

function show(figure, points, index) {
  hide();
  const [plot, svg, slider] = [".plot", "svg", "[type=range]"].map((what) => figure.querySelector(what));
  const { x, y, say } = points[index];
  slider.value = index;
  slider.setAttribute("aria-valuetext", say());
  const ring = document.createElementNS(svg.namespaceURI, "circle");
  ring.setAttribute("class", "here");
  Object.entries({ cx: x, cy: y, r: 65 }).forEach(([name, value]) => ring.setAttribute(name, value));
  svg.append(ring);
  const tip = document.createElement("div");
  tip.className = "tip";
  tip.textContent = say();
  plot.append(tip);
  const at = new DOMPoint(x, y).matrixTransform(svg.getScreenCTM());
  const box = plot.getBoundingClientRect();
  const [left, top] = [at.x - box.left, at.y - box.top];
  tip.style.left = `${left < box.width / 2 ? left + 12 : left - 12 - tip.offsetWidth}px`;
  tip.style.top = `${Math.max(0, top - tip.offsetHeight - 8)}px`;
}

// The slider steps through the points by keyboard, and skips those of hidden series.
function walk(slider) {
  const figure = slider.closest("figure");
  const points = pointsOf(figure);
  const isBack = +slider.value < +(slider.dataset.last ?? 0);
  const isOn = (point) => point.isOn;
  let index = +slider.value;
  while (points[index] && !isOn(points[index])) index += isBack ? -1 : 1;
  if (!points[index]) index = isBack ? points.findIndex(isOn) : points.findLastIndex(isOn);
  if (index < 0) return hide();
  show(figure, points, index);
  slider.dataset.last = index;
}
document.addEventListener("input", (event) => { if (event.target.type === "range") walk(event.target); });
document.addEventListener("focusin", (event) => { if (event.target.type === "range") walk(event.target); });
document.addEventListener("focusout", hide);

// The pointer shows the nearest point.
const NEAR = 250;
document.addEventListener("pointermove", (event) => {
  const svg = event.target.closest?.("figure svg[data-at]");
  if (!svg) return document.activeElement.type === "range" || hide();
  const figure = svg.closest("figure");
  const at = new DOMPoint(event.clientX, event.clientY).matrixTransform(svg.getScreenCTM().inverse());
  const points = pointsOf(figure);
  const far = points.map((point) => (point.isOn ? Math.hypot(point.x - at.x, point.y - at.y) : Infinity));
  const nearest = far.indexOf(Math.min(...far));
  if (far[nearest] < NEAR) show(figure, points, nearest); else hide();
});

// An enlarged figure is moved into the dialog, so that it keeps its state.
const dialog = byId("large");
const gap = document.createElement("div");
let large;
function putBack() {
  if (large) gap.replaceWith(large);
  large = undefined;
}
function enlarge(figure) {
  putBack();
  hide();
  large = figure;
  figure.replaceWith(gap);
  dialog.append(figure);
  if (!dialog.open) dialog.showModal();
}
function turn(step) {
  const left = figures.filter((figure) => !figure.classList.contains("out"));
  enlarge(left[(left.indexOf(large) + step + left.length) % left.length]);
}
dialog.addEventListener("close", () => {
  const button = large.querySelector(".zoom");
  putBack();
  button.focus();
});
dialog.addEventListener("keydown", (event) => {
  if (event.target.type === "range") return;
  if (event.key === "ArrowRight") turn(1);
  if (event.key === "ArrowLeft") turn(-1);
});

document.addEventListener("click", (event) => {
  const button = event.target.closest("button");
  if (event.target === dialog || button?.id === "close") dialog.close();
  if (button?.id === "before") turn(-1);
  if (button?.id === "after") turn(1);
  if (button?.matches(".zoom") && !dialog.open) enlarge(button.closest("figure"));
  if (button?.dataset.of) {
    const isOff = button.getAttribute("aria-pressed") === "true";
    button.setAttribute("aria-pressed", !isOff);
    all(`[data-s="${button.dataset.of}"]`, button.closest("figure")).forEach((part) => part.classList.toggle("off", isOff));
  }
});

const filter = byId("filter");
function choose() {
  const words = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
  for (const figure of figures) {
    const text = [figure.dataset.words, ...all("svg text, figcaption", figure).map((part) => part.textContent)];
    const has = text.join(" ").toLowerCase();
    figure.classList.toggle("out", !words.every((word) => has.includes(word)));
  }
  document.body.classList.toggle("filtered", words.length > 0);
  const left = figures.filter((figure) => !figure.classList.contains("out")).length;
  byId("found").textContent = words.length ? byId("found").dataset.text.replace("#", left) : "";
}
filter.addEventListener("input", choose);

// The target of a link must be visible, even if it is filtered out or collapsed.
window.addEventListener("hashchange", () => {
  const target = byId(decodeURIComponent(location.hash.slice(1)));
  if (target?.closest(".out")) { filter.value = ""; choose(); }
  const folded = target?.closest("details:not([open])");
  if (folded) folded.open = true;
  target?.scrollIntoView();
});

const theme = byId("theme");
const system = matchMedia("(prefers-color-scheme: dark)");
const isDark = () => (document.documentElement.dataset.theme ?? (system.matches ? "dark" : "light")) === "dark";
const offer = () => { theme.textContent = isDark() ? theme.dataset.light : theme.dataset.dark; };
theme.addEventListener("click", () => { document.documentElement.dataset.theme = isDark() ? "light" : "dark"; offer(); });
system.addEventListener("change", offer);
offer();
