// Routing, the search field and startup.

/** @typedef {(parameters: URLSearchParams, signal: AbortSignal) => Record<string, any>} View */

/** The views by their names in the address. Each takes the parameters there, and a signal that ends its requests. It
    returns its `tab` and its `elements`; and where it has them, the label of its `search`, with the `parameter` that it
    sets, a function to `resolve` typed text to that parameter, and what Enter `submit`s; its `list`, with the `scope`
    to watch; and a `tick` to call after each poll. */
const views = {
  cluster, keys, sessions, log, forks, threads, thread, find: findView, jobs, heaps, heap, leases, usage,
};
let current = null;

const to = (view, parameters = {}) => `#${view}?${new URLSearchParams(parameters)}`.replace(/\?$/, "");

/** Shows what the address says. `isTyped` leaves the search field as it is. */
async function route(isTyped = false) {
  const [view, query] = location.hash.slice(1).split("?");
  const [parameters, stop] = [new URLSearchParams(query), new AbortController()];
  current?.stop.abort();
  current = { ...(views[view] ?? cluster)(parameters, stop.signal), stop };
  const { tab, list, scope, elements } = current;
  for (const link of document.querySelectorAll("nav a")) {
    if (link.hash === `#${tab}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  if (!isTyped) prepareSearch(current, parameters);
  // What was there stays until there is something new, but not for long.
  if (list) await Promise.race([list.refresh(), pause(0.2)]);
  if (stop.signal.aborted) return;
  byId("view").replaceChildren(...elements);
  if (scope) follow(list, scope, stop.signal);
}

function prepareSearch({ search, parameter = "prefix" }, parameters) {
  byId("search").hidden = !search;
  byId("search").firstElementChild.textContent = search ?? "";
  const text = parameters.get(parameter) ?? "";
  if (byId("sought").value !== text) byId("sought").value = text;
}

/** Searches while it is typed. */
async function search() {
  const [view, query] = location.hash.slice(1).split("?");
  const [parameters, text] = [new URLSearchParams(query), byId("sought").value];
  if (current.submit && text.includes("=")) return;
  const origin = location.hash;
  const value = (await current.resolve?.(text)) ?? text;
  if (location.hash !== origin || byId("sought").value !== text) return;
  parameters.set(current.parameter ?? "prefix", value);
  history.replaceState(null, "", `#${view}?${parameters}`);
  route(true);
}

let searchTimer = null;
byId("sought").oninput = () => {
  clearTimeout(searchTimer);
  searchTimer = setTimeout(search, 150);
};
byId("search").onsubmit = (event) => {
  event.preventDefault();
  current.submit?.(byId("sought").value);
};
document.onkeydown = (event) => {
  if (event.key !== "/" || event.target.matches("input") || byId("search").hidden) return;
  event.preventDefault();
  byId("sought").select();
};
document.onvisibilitychange = poll;
globalThis.onhashchange = async () => {
  scrollTo(0, 0);
  const isShown = route();
  if (current.tab === "cluster") poll();
  await isShown;
  // The link that led here may be gone, and with it the focus.
  if (document.activeElement === document.body) byId("view").focus();
};

route();
poll();
setInterval(updateTimers, 250);
