// The theme switch, copy buttons, chart tooltips and the guard against double clicks. Listeners
// are on the document, so they also cover content that a live update adds.

const root = document.documentElement;
const tip = /** @type {HTMLElement} */ (document.getElementById("tip"));

/** @type {Element | undefined} The chart value whose tooltip is shown. */
let selected;

/**
 * @param {Event} event
 * @param {string} selector
 */
function closest(event, selector) {
  return event.target instanceof Element ? event.target.closest(selector) : null;
}

/** @param {string} [theme] The theme to apply and remember; by default the remembered one. */
function applyTheme(theme) {
  try {
    theme ??= localStorage.getItem("karasu-theme") ?? "";
    localStorage.setItem("karasu-theme", theme);
  } catch {
    // Without storage, the choice lasts until the next page.
  }
  root.dataset.theme = theme ?? "";
}

function switchTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  applyTheme((root.dataset.theme || system) === "dark" ? "light" : "dark");
}

/** @param {Element} button A button that follows the code to copy. */
async function copy(button) {
  const code = /** @type {Element} */ (button.previousElementSibling);
  try {
    await navigator.clipboard.writeText(code.textContent ?? "");
    button.textContent = "Copied";
  } catch {
    getSelection()?.selectAllChildren(code);
    button.textContent = "Press Ctrl+C";
  }
  setTimeout(() => button.replaceChildren("Copy"), 2000);
}

/** @param {Element} [value] The chart value to show; none hides the tooltip. */
function select(value) {
  if (value === selected) return;
  selected?.classList.remove("selected");
  selected = value;
  tip.textContent = value?.getAttribute("data-tip") ?? "";
  if (!value) {
    tip.style.left = "0";
    return;
  }
  value.classList.add("selected");
  const box = value.getBoundingClientRect();
  const left = box.left + (box.width - tip.offsetWidth) / 2;
  const above = box.top - tip.offsetHeight - 8;
  tip.style.left = `${scrollX + Math.max(4, Math.min(left, root.clientWidth - tip.offsetWidth - 4))}px`;
  tip.style.top = `${scrollY + (above < 0 ? box.bottom + 8 : above)}px`;
}

/**
 * Returns the values of the chart that an event is in, by ascending rank.
 * @param {Event} event
 * @param {(box: DOMRect) => number} rank
 */
function values(event, rank) {
  return [...(closest(event, ".chart")?.querySelectorAll("[data-tip]") ?? [])]
    .map((value) => ({ value, rank: rank(value.getBoundingClientRect()) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ value }) => value);
}

/** @param {MouseEvent} event */
function selectNearest(event) {
  const { clientX: x, clientY: y } = event;
  /** @param {DOMRect} box */
  const distance = (box) => Math.hypot(Math.max(box.left - x, 0, x - box.right), box.top + box.height / 2 - y);
  select(values(event, distance)[0]);
}

/** @param {KeyboardEvent} event */
function selectByKey(event) {
  if (event.key === "Escape" || event.key === "Tab") return select();
  const all = values(event, (box) => box.left);
  const at = selected ? all.indexOf(selected) : -1;
  const next = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: all.length }[event.key];
  if (next === undefined || all.length === 0 || event.altKey || event.metaKey) return;
  event.preventDefault();
  select(all[Math.max(0, Math.min(next, all.length - 1))]);
}

/**
 * A page can arrive between the two halves of a double click, with another action under the pointer.
 * Not every browser counts clicks across pages, so an action also ignores one that comes too early.
 * @param {MouseEvent} event Its detail is the number of clicks, and 0 for a key.
 */
function ignoreSecondClick(event) {
  const doubleClickMs = 500;
  const isSecond = event.detail > 1 || (event.detail === 1 && performance.now() < doubleClickMs);
  if (isSecond && closest(event, "form[method=post] button, .changes-state")) event.preventDefault();
}

applyTheme();
/** @type {HTMLElement | null} */ (document.querySelector("[aria-invalid]"))?.focus();
document.addEventListener("click", ignoreSecondClick);
document.addEventListener("pointermove", selectNearest);
document.addEventListener("keydown", selectByKey);
document.addEventListener("click", (event) => {
  const button = closest(event, "[data-copy]");
  if (button) void copy(button);
  if (closest(event, "#theme")) switchTheme();
  selectNearest(event);
});
// A page from the browser's cache has later text in its fields, and may have outlived its login.
addEventListener("pageshow", (event) => event.persisted && location.reload());
addEventListener("resize", () => select());
addEventListener("hashchange", () => select());
