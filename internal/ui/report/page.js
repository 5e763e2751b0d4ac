// The page is whole without this script. It adds zoom and filters, and unfolds all for paper.
"use strict";
const all = (selector, within = document) => [...within.querySelectorAll(selector)];

function clock(ms) {
  if (ms < 60000) return ms / 1000 + "s";
  return Math.floor(ms / 60000) + "m" + (ms % 60000 ? clock(ms % 60000) : "");
}

function drawAxis(axis, length) {
  const least = length * 90 / Math.max(axis.clientWidth, 90);
  const step = [1, 5, 10, 20, 50, 100, 200, 500, 1e3, 2e3, 5e3, 1e4, 15e3, 3e4, 6e4, 12e4, 3e5, 6e5, 18e5].find(ms => ms >= least)
    ?? Math.ceil(least / 36e5) * 36e5;
  axis.replaceChildren();
  for (let ms = 0; ms < length; ms += step) {
    const tick = axis.appendChild(document.createElement("time"));
    tick.textContent = clock(ms);
    tick.style.left = 100 * ms / length + "%";
  }
}

function zoomable(chart) {
  const lanes = chart.firstElementChild, [label, axis] = chart.querySelector(".axis").children;
  const factors = {"+": 2, "=": 2, "-": 0.5, "0": 0};
  let zoom = 1;
  // The moment at x, in pixels from the labels, stays where it is.
  function scale(factor, x = (chart.clientWidth - label.offsetWidth) / 2) {
    const moment = (chart.scrollLeft + x) / axis.clientWidth;
    zoom = Math.min(Math.max(zoom * factor, 1), 128);
    lanes.style.width = `calc(var(--label) + (100% - var(--label)) * ${zoom})`;
    chart.scrollLeft = moment * axis.clientWidth - x;
    drawAxis(axis, Number(chart.dataset.ms));
  }
  for (const button of all("button", chart.parentElement)) button.onclick = () => scale(factors[button.value]);
  chart.onkeydown = e => { if (e.key in factors && !e.ctrlKey && !e.metaKey) scale(factors[e.key]); };
  chart.addEventListener("wheel", e => {
    if (!e.ctrlKey) return;
    e.preventDefault();
    scale(e.deltaY < 0 ? 1.25 : 0.8, e.clientX - label.getBoundingClientRect().right);
  }, {passive: false});
  addEventListener("beforeprint", () => scale(0));
  scale(0);
  const failed = chart.querySelector("details[open] [data-row] .failed");
  if (failed) chart.scrollTop = failed.getBoundingClientRect().top - chart.getBoundingClientRect().top - chart.clientHeight / 2;
}

function filterable(input) {
  const rows = all("[data-row]", input.closest(".filtered"));
  function filter(text) {
    const words = text.toLowerCase().split(/\s+/);
    for (const row of rows) {
      row.hidden = !words.every(word => row.textContent.toLowerCase().includes(word));
      if (text && !row.hidden) row.closest("details").open = true;
    }
    input.nextElementSibling.value = text && `${rows.filter(row => !row.hidden).length} of ${rows.length}`;
  }
  input.hidden = rows.length === 0;
  input.oninput = () => filter(input.value);
  addEventListener("beforeprint", () => filter(""));
  addEventListener("afterprint", input.oninput);
}

addEventListener("beforeprint", () => {
  const folded = all("details:not([open])");
  folded.forEach(d => d.open = true);
  addEventListener("afterprint", () => folded.forEach(d => d.open = false), {once: true});
});
all(".tools").forEach(tools => tools.hidden = false);
all(".chart").forEach(zoomable);
all("input").forEach(filterable);
