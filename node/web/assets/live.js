// Keeps an open page up to date: fetches it again and patches the differences in place, which
// preserves focus, typed text, scroll positions and open details.

const intervalMs = 3000;
// A slow page is fetched less often, so that it takes at most a tenth of the daemon's time.
const idleFactor = 10;

const main = /** @type {HTMLElement} */ (document.querySelector("main"));
const offline = /** @type {HTMLElement} */ (document.getElementById("offline"));
const unreachable = "shared" in document.body.dataset
  ? "Karasu cannot be reached. This page will keep trying."
  : "The web interface has stopped. Run karasu ui and open its new link.";
let etag = "";

/** @param {Node} node */
function key(node) {
  return node instanceof Element ? `${node.nodeName}#${node.getAttribute("id") ?? ""}` : node.nodeName;
}

/**
 * Makes a node equal to its new version.
 * @param {Node} node
 * @param {Node} next
 */
function patch(node, next) {
  if (node.isEqualNode(next)) return;
  if (!(node instanceof Element && next instanceof Element)) {
    node.nodeValue = next.nodeValue;
    return;
  }
  for (const name of node.getAttributeNames()) {
    if (name !== "open" && !next.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (name !== "open" && node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  patchChildren(node, next);
}

/**
 * Children with an id are matched by it and never moved; the others are matched in order.
 * @param {Element} parent
 * @param {Element} next
 */
function patchChildren(parent, next) {
  const old = [...parent.childNodes];
  const wanted = new Set([...next.childNodes].map(key));
  for (const child of [...next.childNodes]) {
    while (old[0] && !wanted.has(key(old[0]))) old.shift()?.remove();
    if (child instanceof Element && child.hasAttribute("id")) {
      const at = old.findIndex((node) => key(node) === key(child));
      for (const skipped of old.splice(0, Math.max(at, 0))) skipped.remove();
    }
    if (old[0] && key(old[0]) === key(child)) {
      patch(old[0], child);
      old.shift();
    } else {
      parent.insertBefore(child, old[0] ?? null);
    }
  }
  for (const node of old) node.remove();
}

/** @returns {Promise<string>} Why the page is out of date; empty if it is not. */
async function refresh() {
  // A frozen page only checks that its login still holds.
  const isFrozen = "frozen" in document.body.dataset;
  const response = await (isFrozen
    ? fetch("./", { redirect: "manual" })
    : fetch(location.href, { headers: { "Karasu-Refresh": "1", "If-None-Match": etag } }));
  if (response.status === 401 || response.status === 403) {
    main.replaceChildren();
    location.reload();
    return "";
  }
  if (isFrozen || response.status === 304) return "";
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  const next = page.querySelector("main");
  if (!next) return page.body.textContent ?? response.statusText;
  if (!response.ok && !main.querySelector("#problem")) {
    const [title, ...details] = [...next.querySelectorAll("h1, p, pre")].map((part) => part.textContent);
    return `${title}. ${details.join(" ")}`;
  }
  etag = response.headers.get("ETag") ?? "";
  document.title = page.title;
  patch(main, next);
  return "";
}

async function poll() {
  if (document.hidden) {
    document.addEventListener("visibilitychange", poll, { once: true });
    return;
  }
  const start = performance.now();
  const problem = await refresh().catch(() => unreachable);
  if (offline.textContent !== problem) offline.textContent = problem;
  offline.hidden = !problem;
  schedule(performance.now() - start);
}

/** @param {number} elapsedMs How long the last refresh took. */
function schedule(elapsedMs) {
  const incomplete = offline.hidden && main.querySelector("[data-pending]");
  setTimeout(poll, incomplete ? 0 : Math.min(Math.max(intervalMs, idleFactor * elapsedMs), 60000));
}

schedule(0);
