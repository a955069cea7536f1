// The fork graph.

/** A session and all that was forked from the same one, drawn like `git log --graph`: a lane a session, a dot an entry,
    the newest on top. */
function forks(parameters, signal) {
  const session = parameters.get("session") ?? "";
  const list = new List({
    columns: columnsOf("Entry:title", "Preview:preview", "Output heap", "Time"),
    kind: "graph",
    pages: (count) => graphPages(session, count, signal),
    item: (point) => graphRow(point, list, signal),
    empty: "None of these sessions has entries.",
    size: ENTRIES,
  });
  const { folders, title } = sessionSteps(session);
  const steps = trail(...folders, link(to("log", { session }), title), "Fork graph");
  return { tab: "sessions", elements: [steps, ...list.elements], list, scope: "sessions=" };
}

/** A session in the graph, from its newest entry to the one that it was forked after. */
class Branch {
  constructor(summary, origin, colour) {
    const { name, first_index: first, next_index: next, latest, forked_from: fork } = summary;
    // A fork shares the entries before it, so its own fork may begin at an entry of its origin.
    while (origin?.origin && fork.through < origin.first) origin = origin.origin;
    // Where the entry was trimmed, the fork stands alone.
    this.origin = origin && fork.through >= origin.first ? origin : null;
    this.start = this.origin ? fork.through : null;
    this.first = this.origin ? Math.max(first, fork.through + 1) : first;
    Object.assign(this, { name, colour, latest, newest: next - 1, next: next - 1, entries: [], lane: null, forks: [] });
    this.origin?.forks.push(this);
  }

  get isDrawn() {
    return this.next < this.first;
  }

  /** True if no fork from its next entry, or from an earlier one, is still to be drawn above it. */
  get isFree() {
    return !this.isDrawn && this.forks.every((fork) => fork.isDrawn || fork.start < this.next);
  }

  /** The time of its next entry. That of the newest came with the list of sessions, so only logs in sight are read. */
  async time(signal) {
    return this.next === this.newest ? this.latest.timestamp : (await this.entry(signal)).timestamp;
  }

  async entry(signal) {
    if (this.entries.length === 0) {
      const path = `/entries?order=desc&limit=${ENTRIES}&start_after=${this.next + 1}&fields=${ENTRY_FIELDS}`;
      this.entries = (await readJSON(pathOf("sessions", this.name, path), signal)).entries.map(brief);
    }
    if (this.entries[0]?.index !== this.next) throw new Error(`${this.name} was trimmed or truncated while loading`);
    return this.entries[0];
  }

  /** Puts its next entry below what is drawn. `lanes` has the colour of each lane that goes on, and is changed. */
  draw(entry, lanes) {
    const above = [...lanes];
    this.lane ??= this.colour === 0 ? 0 : freeLane(lanes);
    lanes[this.lane] = this.colour;
    const forks = this.forks.filter((fork) => fork.start === entry.index);
    for (const fork of forks) if (fork.lane !== null) lanes[fork.lane] = null;
    this.entries.shift();
    this.next -= 1;
    if (this.isDrawn && !this.origin) lanes[this.lane] = null;
    const bare = forks.filter((fork) => fork.lane === null).map((fork) => fork.name);
    return { session: this.name, entry, lane: this.lane, colour: this.colour, above, below: [...lanes], bare };
  }
}

/** The first lane is the root's. */
function freeLane(lanes) {
  let lane = 1;
  while ((lanes[lane] ?? null) !== null) lane += 1;
  return lane;
}

async function* graphPages(session, count, signal) {
  const { branches, note } = await branchesOf(session, signal);
  const lanes = [];
  let items = [];
  for (;;) {
    const branch = await newestOf(branches, signal);
    if (branch) items.push(branch.draw(await branch.entry(signal), lanes));
    const isLast = branches.every((branch) => branch.isDrawn);
    if (!isLast && items.length < count) continue;
    yield { items, isLast, note };
    [items, count] = [[], ENTRIES];
  }
}

async function newestOf(branches, signal) {
  let [newest, latest] = [null, ""];
  for (const branch of branches.filter((branch) => branch.isFree)) {
    const time = await branch.time(signal);
    if (time > latest) [newest, latest] = [branch, time];
  }
  return newest;
}

/** The oldest origin of a session that is still there, and all that was forked from it, directly or not. */
async function branchesOf(session, signal) {
  const { sessions, next } = await readJSON(`v1/sessions?detail=true&limit=${MOST_ROWS}`, signal);
  const known = new Map(sessions.map((summary) => [summary.name, summary]));
  const root = await rootOf(session, known, signal);
  const forks = Map.groupBy(known.values(), (summary) => summary.forked_from?.session);
  const branches = [new Branch(root, null, 0)];
  const taken = new Set([root.name]);
  // The list grows while it is walked.
  for (const branch of branches) {
    for (const fork of forks.get(branch.name) ?? []) {
      if (taken.has(fork.name)) continue;
      taken.add(fork.name);
      const isShared = await sharesOrigin(fork, known.get(branch.name), signal);
      branches.push(new Branch(fork, isShared ? branch : null, branches.length));
    }
  }
  const note = `Some forks may be missing: only the first ${number(MOST_ROWS)} sessions were searched.`;
  return { branches, note: next && note };
}

/** False if the origin has lost the entry that the fork was made after, by a truncation. */
async function sharesOrigin(fork, origin, signal) {
  const { through } = fork.forked_from;
  if (through >= origin.next_index) return false;
  if (!(origin.epoch > fork.epoch)) return true;
  const query = `/entries?order=desc&limit=1&start_after=${through + 1}&fields=index,timestamp`;
  const [own, other] = await Promise.all([fork, origin].map(async ({ name }) =>
    (await readJSON(pathOf("sessions", name, query), signal)).entries[0]));
  return !own || own.timestamp === other?.timestamp;
}

/** Adds the origins that it has to read to `known`. */
async function rootOf(session, known, signal) {
  const line = new Set();
  for (let next = session; next && !line.has(next); next = known.get(next).forked_from?.session) {
    if (!known.has(next)) {
      const summary = await summaryOf(next, signal);
      if (!summary) break;
      known.set(next, summary);
    }
    line.add(next);
  }
  if (line.size === 0) throw new Error("the session does not exist");
  return known.get([...line].at(-1));
}

function graphRow(point, list, signal) {
  const { session, entry, colour, above, below, bare } = point;
  const width = Math.max(above.length, below.length);
  if (width > (list.width ?? 0)) list.table.style.setProperty("--lanes", (list.width = width));
  const title = [
    gutter(point),
    el("span", { class: `name ${laneClass(colour)}` }, shownName(session)),
    ` #${entry.index}`,
    bare.length > 0 && soft(" · forked to ", bare.map((fork) => [shownName(fork), " "])),
  ];
  return entryRow(session, entry, title, signal);
}

const laneClass = (colour) => `lane${colour % 6}`;

/** The lanes beside an entry: those that pass by, its own with the dot, and those of forks that begin here. */
function gutter({ lane, colour, above, below }) {
  const [x, middle] = [(lane) => 16 * lane + 8, 17];
  const lanes = Array.from({ length: Math.max(above.length, below.length) }, (_, other) => {
    const [comes, goes] = [(above[other] ?? null) !== null, (below[other] ?? null) !== null];
    if (!comes && !goes) return null;
    const line = laneClass(comes ? above[other] : below[other]);
    if (comes && !goes && other !== lane) {
      const corner = `Q${x(other)} ${middle} ${x(other) + (lane < other ? -8 : 8)} ${middle}`;
      return svg("path", { class: line, d: `M${x(other)} 0V${middle - 8}${corner}H${x(lane)}` });
    }
    return svg("line", { class: line, x1: x(other), x2: x(other), y1: comes ? 0 : middle, y2: goes ? "100%" : middle });
  });
  const dot = svg("circle", { class: laneClass(colour), cx: x(lane), cy: middle, r: 5 });
  return svg("svg", { class: "gutter", "aria-hidden": "true" }, lanes, dot);
}
