// @ts-check
// The list of session logs.

/** By name, one level of the tree that the slashes make. By last change, all sessions below that level.
    @type {View} */
function sessions(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const order = parameters.get("order") === "changed" ? "changed" : "name";
  const path = `v1/sessions?detail=true&order=${order}&prefix=${encodeURIComponent(prefix)}`;
  const base = folderOf(prefix);
  const rows = new SessionRows(base, signal);
  const flat = pagesOf(path, (answer) => answer.sessions, signal);
  const list = new List({
    columns: columnsOf(
      "Session:title", "Preview:preview", "Entries:number", "Size:number", "Latest heap:optional", "Changed",
      "Expires", "Forked from:title short"),
    pages: order === "name" ? filledPages((query) => sessionLevel(path + query, base, signal)) : flat,
    item: (item) => (item.name ? rows.session(item) : rows.folder(item)),
    empty: "No matching sessions.",
  });
  const sorted = (title, value) => choice(title, value === order, to("sessions", { prefix, order: value }));
  const orders = el("p", { class: "bar" }, soft("Sort by"), sorted("Name", "name"), sorted("Last change", "changed"));
  const scope = `sessions=${encodeURIComponent(prefix)}`;
  const steps = trail(link(to("sessions"), "All sessions"), ...folderLinks("sessions", base, shownName));
  const elements = [
    el("div", { class: "heading" }, findForm({ prefix }), storeChoice("sessions")),
    el("div", { class: "heading" }, steps, orders),
    ...list.elements,
  ];
  let countedTurn = 0;
  const tick = slowly(() => {
    // No event reports that a TTL runs down or was renewed, or a bound writer's appends. Folders are counted less often
    // than the list is read, so they need one more refresh after the last change.
    if (list.items.some((item) => item.ttl || item.writer || (item.isPartial && list.turn > countedTurn))) {
      list.refresh();
      countedTurn = list.turn;
    }
  });
  const resolve = (typed) => storedPrefix(typed, signal);
  return { tab: "sessions", search: "Session prefix", resolve, elements, list, scope, tick };
}

/** @type {(view: string) => HTMLElement} */
const storeChoice = (view) => el("p", { class: "bar" },
  choice("Session logs", view === "sessions", to("sessions")),
  choice("LangGraph threads", view === "threads", to("threads")));

/** The API lists sessions without a delimiter. This collapses each subfolder of `base` into one `{ folder, totals,
    isPartial }`, and continues after the last of them. A folder whose own name is a conversation, as with a Claude
    transcript and its subagents, also has the summary of that log.
    @type {(path: string, base: string, signal: AbortSignal) => Promise<{ items: Fields[], after: string | null }>} */
async function sessionLevel(path, base, signal) {
  const subfolderOf = (name) => name.slice(0, name.indexOf("/", base.length) + 1);
  const { sessions, next } = await readJSON(path, signal);
  const items = [];
  for (const summary of sessions) {
    const folder = subfolderOf(summary.name);
    if (!folder) items.push(summary);
    else if (folder !== items.at(-1)?.folder) {
      const isTranscript = summary.name === folder && !summary.latest?.output_heap;
      const totals = totalsOf(sessions.filter(({ name }) => name.startsWith(folder)));
      items.push({ ...(isTranscript && summary), folder, totals, isPartial: next?.startsWith(folder) });
    }
  }
  if (next === null) return { items, after: null };
  return { items, after: subfolderOf(next) ? afterAll(subfolderOf(next)) : encodeURIComponent(next) };
}

/** @typedef {{ count: number, size: number, entries?: number, changed?: string, isLowerBound?: boolean }} Totals */

/** @type {(summaries: Fields[]) => Totals} */
function totalsOf(summaries) {
  return {
    count: summaries.length,
    size: summaries.reduce((sum, each) => sum + each.size, 0),
    entries: summaries.reduce((sum, each) => sum + each.next_index - each.first_index, 0),
    changed: summaries.map((each) => each.changed_at ?? each.latest?.timestamp ?? "").sort().at(-1),
  };
}

/** A name within the folder `base`, without the slash that ends a Claude transcript's.
    @type {(name: string, base: string) => string} */
const relativeName = (name, base) => (name.startsWith(base) && name.slice(base.length).replace(/\/$/, "")) || name;

/** @type {(session: string, base: string) => HTMLElement} */
const sessionLink = (session, base) => link(to("log", { session }), shownName(relativeName(session, base)));

/** The rows of one list. Whatever the listing lacks is read when its row is in view. */
class SessionRows {
  /** @param {string} base @param {AbortSignal} signal */
  constructor(base, signal) {
    this.base = base;
    this.signal = signal;
    this.lazy = lazyCells(signal);
    this.questions = new Map();
    /** The totals of the folders that are too large to list. */
    this.large = new Map();
    this.mayReadUsage = !isLimited;
  }

  /** @type {(item: Fields) => { id: string, cells: any[] }} */
  session(item) {
    const { name: session, first_index: first, next_index: next, latest, forked_from: origin } = item;
    const changed = item.changed_at ?? latest?.timestamp;
    const nested = item.folder && this.totalCells(item, ({ count, isLowerBound }) => {
      const text = `${isLowerBound ? "over " : ""}${counted(count - 1, "nested log")}`;
      return [count > 1 ? el("a", { class: "portion", href: to("sessions", { prefix: session }) }, text) : null];
    });
    const preview = async () => [await sessionPreview(item, this.questions, this.signal)];
    return {
      id: session,
      cells: [
        [sessionLink(session, this.base), nested],
        this.lazy(`preview ${session}`, item.revision, 1, preview),
        number(next - first),
        bytes(item.size),
        latest?.output_heap ? heapLink(latest.output_heap) : null,
        changed && age(changed),
        typeof item.expires_in === "number" && `in ${duration(item.expires_in)}`,
        origin && link(to("forks", { session }), shownName(relativeName(origin.session, this.base)), " ",
          el("span", { class: "phrase" }, `after #${origin.through}`)),
      ],
    };
  }

  /** @type {(item: Fields) => { id: string, cells: any[] }} */
  folder(item) {
    const href = to("sessions", { prefix: item.folder });
    const title = el("a", { class: "folder", href }, shownName(item.folder.slice(this.base.length)));
    const cells = this.totalCells(item, ({ count, entries = null, size, changed, isLowerBound }) => {
      const over = isLowerBound ? "over " : "";
      const logs = soft(over, counted(count, "log"));
      return [logs, told(entries, number), over + bytes(size), null, changed && age(changed)];
    });
    return { id: item.folder, cells: [title, ...cells, null, null] };
  }

  /** @type {(item: Fields, cellsOf: (totals: Totals) => any[]) => any[]} */
  totalCells({ folder, totals, isPartial }, cellsOf) {
    const cells = cellsOf(totals);
    if (!isPartial) return cells;
    const version = Math.floor(monotonicSeconds() / SECONDS_BETWEEN_SLOW_READS);
    return this.lazy(`${cells.length} ${folder}`, version, cells.length, () => this.readTotals(folder).then(cellsOf));
  }

  /** A large folder is counted once, by the node's scan. That needs an administrator; others get a lower bound.
      @type {(folder: string) => Promise<Totals>} */
  async readTotals(folder) {
    if (this.large.has(folder)) return this.large.get(folder);
    const scope = `prefix=${encodeURIComponent(folder)}`;
    const { sessions, next } = await readJSON(`v1/sessions?detail=true&limit=${COUNTED_LOGS}&${scope}`, this.signal);
    const listed = totalsOf(sessions);
    if (next === null) return listed;
    let totals = { count: listed.count, size: listed.size, isLowerBound: true };
    try {
      if (this.mayReadUsage) totals = (await (await request(`v1/usage?limit=1&${scope}`, this.signal)).json()).sessions;
    } catch {
      this.mayReadUsage = false;
    }
    this.large.set(folder, totals);
    return totals;
  }
}

/** Null if there is no such session. The first name that begins with a name is that name itself. */
async function summaryOf(session, signal, more = "") {
  const path = `v1/sessions?detail=true&limit=1&prefix=${encodeURIComponent(session)}${more}`;
  const readExactly = async (path) => parseExactly(await (await read(path, signal)).text());
  try {
    const [summary] = (await readExactly(path)).sessions;
    return summary?.name === session ? summary : null;
  } catch (failure) {
    if (!isForbidden(failure)) throw failure;
  }
  // A token for a single session may not list.
  try {
    return { ...(await readExactly(pathOf("sessions", session))), name: session };
  } catch (failure) {
    if (failure.status === 404) return null;
    throw failure;
  }
}

/** Links to a session's folders, and its last path segment. */
function sessionSteps(session) {
  const base = folderOf(session.slice(0, -1));
  const folders = [link(to("sessions"), "All sessions"), ...folderLinks("sessions", base, shownName)];
  return { folders, title: shownName(relativeName(session, base)) };
}
