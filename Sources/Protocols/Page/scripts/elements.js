// DOM construction.

/** An element. Functions among its attributes become handlers; null and false are left out. What is not a node becomes
    text, never markup: whatever the server sends is only ever shown by this function. */
function el(name, attributes, ...children) {
  return dress(document.createElement(name), attributes, children);
}

function svg(name, attributes, ...children) {
  return dress(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);
}

function dress(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === "function") node[name] = value;
    else if (value !== null && value !== undefined && value !== false) node.setAttribute(name, value);
  }
  node.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false));
  return node;
}

/** Makes `node` look like `fresh`. Touches only what differs, so that the focus and what is selected stay. */
function update(node, fresh) {
  if (node.isEqualNode(fresh)) return;
  const old = [...node.childNodes], wanted = [...fresh.childNodes];
  if (old.length === 0 || old.length !== wanted.length || !node.cloneNode().isEqualNode(fresh.cloneNode())) {
    return node.replaceWith(fresh);
  }
  old.forEach((child, place) => update(child, wanted[place]));
}

const byId = (id) => document.getElementById(id);
const soft = (...children) => el("span", { class: "soft" }, children);
const link = (href, ...children) => el("a", { href }, children);

/** One of several buttons that switch between variants of a view. */
const choice = (title, isChosen, hash) =>
  el("button", { class: "button", "aria-pressed": String(isChosen), onclick: () => (location.hash = hash) }, title);

/** The way to what is shown, such as `All keys › config/`. */
const trail = (...steps) => el("p", { class: "path" }, steps.map((step, place) => [place > 0 && " › ", step]));

/** A link to each folder of a path, for `trail`. */
function folderLinks(view, path, show = shown) {
  const parts = path.split("/").slice(0, -1);
  const above = (place) => `${parts.slice(0, place + 1).join("/")}/`;
  return parts.map((part, place) => link(to(view, { prefix: above(place) }), show(`${part}/`)));
}

/** A path up to and including its last slash. */
const folderOf = (path) => path.slice(0, path.lastIndexOf("/") + 1);

/** Returns a function that runs `load` once `element` is in the viewport. Loads run one at a time, so that they leave
    connections free for the health poll. `load` must not throw. */
function lazyLoader(signal) {
  const loads = new WeakMap();
  let queue = Promise.resolve();
  const observer = new IntersectionObserver((changes) => {
    for (const { target } of changes.filter((change) => change.isIntersecting)) {
      observer.unobserve(target);
      queue = queue.then(() => target.isConnected && loads.get(target)());
    }
  });
  signal.addEventListener("abort", () => observer.disconnect());
  return (element, load) => {
    loads.set(element, load);
    observer.observe(element);
  };
}

/** Returns a function that gives `count` cells of the row `id`. `load` supplies their contents when the row is in view,
    once for each `version`. A failure is shown, and retried at the next call.
    @type {(signal: AbortSignal) =>
      (id: string, version: number, count: number, load: () => Promise<any[]>) => HTMLElement[]} */
function lazyCells(signal) {
  const whenVisible = lazyLoader(signal);
  const rows = new Map();
  const placeholder = (_, place) => el("span", { class: "lazy" }, place === 0 && soft("…"));
  return (id, version, count, load) => {
    if (!rows.has(id)) rows.set(id, { cells: Array.from({ length: count }, placeholder) });
    const known = rows.get(id);
    const fill = async () => {
      if (known.version === version) return;
      try {
        const contents = await load();
        known.cells.forEach((cell, place) => cell.replaceChildren(contents[place] ?? ""));
        known.version = version;
      } catch (failure) {
        known.cells[0].replaceChildren(soft(explain(failure)));
      }
    };
    if (known.version !== version) whenVisible(known.cells[0], fill);
    return known.cells;
  };
}

/** A placeholder that is replaced by the promised content, or by why it failed.
    @type {(content: Promise<any>) => HTMLElement} */
function awaited(content) {
  const place = el("div", {}, soft("Loading …"));
  content.catch((failure) => soft(explain(failure))).then((children) => place.replaceChildren(el("div", {}, children)));
  return place;
}
