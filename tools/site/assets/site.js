// Searches the sections of sections.js while you type. PAGE.html?q=WORDS opens a search.
const input = document.querySelector("header input");
const results = document.querySelector(".results");

// fold ignores case and accents.
const fold = (text) => text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");

// score is 0 unless the section has all words. Whole words, headings and the exact phrase count most.
function score(section, words) {
  const [title, page, text] = (section.folded ??= [section.title, section.page, section.text].map(fold));
  const whole = (section.words ??= new Set(`${title} ${text}`.split(/\W+/)));
  const points = words.map((w) =>
    15 * (whole.has(w) || whole.has(w + "s")) + 10 * title.includes(w) + 3 * page.includes(w) + Math.min(3, text.split(w).length - 1));
  return points.includes(0) ? 0 : points.reduce((a, b) => a + b, 0) + 4 * words.length * text.includes(words.join(" "));
}

function element(name, ...children) {
  const e = document.createElement(name);
  e.append(...children);
  return e;
}

function hit({ url, page, title, text, folded }, words) {
  const link = element("a", page === title ? page : `${page} › ${title}`);
  link.href = document.documentElement.dataset.root + url;
  link.addEventListener("click", () => search("")); // it may lead to this page
  const word = [words.join(" "), ...words].find((w) => folded[2].includes(w)) ?? "";
  const at = folded[2].indexOf(word), end = at + word.length, from = text.lastIndexOf(" ", at - 60) + 1;
  return element("li", link,
    element("p", from ? "… " : "", text.slice(from, at), element("mark", text.slice(at, end)), text.slice(end, end + 140), " …"));
}

function search(query) {
  if (input.value !== query) input.value = query;
  const words = fold(query).split(/\s+/).filter(Boolean);
  results.hidden = words.length === 0;
  document.querySelector("article").hidden = !results.hidden;
  if (results.hidden) return;
  const found = sections.map((s) => [score(s, words), s]).filter(([points]) => points).sort((a, b) => b[0] - a[0]);
  results.firstChild.textContent = `Sections with all of these words: ${found.length}`;
  results.lastChild.replaceChildren(...found.map(([, s]) => hit(s, words)));
  scrollTo(0, 0);
}

input.addEventListener("input", () => search(input.value));
document.querySelector("nav").addEventListener("click", () => search(""));
document.addEventListener("keydown", (e) => {
  if (e.key === "Escape") search("");
  if (e.key === "Enter" && e.target === input && !results.hidden) results.querySelector("a")?.click();
  if (e.key === "/" && e.target !== input) {
    e.preventDefault();
    input.focus();
  }
});
search(new URLSearchParams(location.search).get("q") ?? "");

const current = document.querySelector("nav [aria-current]");
if (current) current.closest("nav").scrollTop = current.offsetTop - innerHeight / 3;

// A browser would break a line between a flag's dashes and its name.
for (const code of document.querySelectorAll(":not(pre) > code")) {
  const flag = textContent => Object.assign(document.createElement("span"), {className: "flag", textContent});
  code.replaceChildren(...code.textContent.split(/( )/).map(word => /^-[\w-]+$/.test(word) ? flag(word) : word));
}
