// One session log.

/** The log of one session. */
function log(parameters, signal) {
  const session = parameters.get("session") ?? "";
  const list = new Log(session, parameters.get("contains"), signal);
  const { folders, title } = sessionSteps(session);
  const steps = trail(...folders, el("strong", {}, title));
  steps.append(" · ", link(to("forks", { session }), "Fork\u00a0graph"));
  follow(list, `session=${encodeURIComponent(session)}`, AbortSignal.any([signal, list.watch.signal]));
  const search = { search: "Search entries", parameter: "contains" };
  // No event reports that a TTL was renewed, and a conversation's stream reports neither its state nor a trim.
  const tick = () => (list.isConversation || list.summary?.ttl) && list.refresh();
  return { tab: "sessions", ...search, elements: [steps, ...list.elements], list, tick };
}

/** A session's facts and state, above its entries: a table of steps, or a conversation once it ends with a message
    or has a writer. */
class Log {
  constructor(session, sought, signal) {
    Object.assign(this, { session, sought, signal, summary: null, isConversation: false, queue: Promise.resolve() });
    /** Ends the watch, which a conversation replaces with a stream. */
    this.watch = new AbortController();
    /** The epoch of the open stream, or null. */
    this.streamed = null;
    this.nextStreamTime = 0;
    const filter = sought ? `&contains=${encodeURIComponent(sought)}` : "";
    const path = (query) => pathOf("sessions", session, `/entries?order=desc${filter}${query}`);
    const empty = sought ? "No matching entries." : "This session has no entries.";
    this.steps = new List({
      columns: columnsOf("Entry", "Preview:preview", "Output heap", "Time"),
      pages: (count) => pagesOf(path(`&fields=${ENTRY_FIELDS}`), ({ entries }) => entries.map(brief), signal)(count),
      item: (entry) => entryRow(session, entry, `#${entry.index}`, signal),
      empty,
      size: ENTRIES,
    });
    this.conversation = new Conversation(session, path, empty, signal, (action) => this.inTurn(action));
    this.title = el("h2", { class: "subject", dir: "auto", hidden: "" });
    this.head = el("div", {}, el("div", {}));
    this.state = el("div", { class: "state" });
    this.note = noteElement();
    this.body = el("div", {}, this.steps.elements);
    this.progress = el("p", { class: "path progress", role: "status" }, el("span", {}));
    this.elements = [this.title, this.head, this.state, this.note, this.body, this.progress];
  }

  /** Calls that arrive while one waits for its turn share it. */
  refresh() {
    return (this.waiting ??= this.inTurn(() => {
      this.waiting = null;
      return this.read();
    }));
  }

  /** Runs one action at a time, and shows why it failed. */
  inTurn(action) {
    return (this.queue = this.queue.then(action).then(
      () => showNote(this.note, this.loss || (this.isConversation || !this.summary?.latest ? staleness() : "")),
      (failure) => {
        if (failure.name === "AbortError") return;
        this.steps.state.textContent = "";
        showNote(this.note, explain(failure), failure);
      }));
  }

  async read() {
    const before = this.summary;
    let summary = await summaryOf(this.session, this.signal);
    const isChanged = summary?.revision !== before?.revision;
    if (summary && isChanged) summary = await summaryOf(this.session, this.signal, "&state=true");
    if (summary) this.loss = "";
    else if (before) this.loss = `This session ${before.ttl ? "has expired or was deleted" : "was deleted"}.`;
    update(this.head.firstChild, el("div", { class: "facts" }, summary && factsOf(summary)));
    if (isChanged) this.showState(summary?.state ?? {});
    if ((summary?.latest?.output_heap === "" || summary?.writer) && !this.isConversation) {
      this.isConversation = true;
      this.watch.abort();
      this.body.replaceChildren(...this.conversation.elements);
    }
    if (summary) this.conversation.hasTokens = !this.sought && Boolean(summary.writer || summary.closed);
    if (this.isConversation) await this.readConversation(summary, isChanged);
    else if (summary?.latest) await this.steps.refresh();
    else this.steps.show([], true);
    update(this.progress.firstChild, el("span", {}, summary && progressOf(summary)));
    this.summary = summary;
  }

  /** Leaves new entries to the stream, unless it lags by a whole refresh, as it does behind a buffering proxy. */
  async readConversation(summary, isChanged) {
    const { conversation } = this;
    const canGrow = summary && !summary.closed && !summary.writer?.lost;
    const isStreamed = canGrow && this.streamed === summary.epoch && conversation.next >= this.summary?.next_index;
    if (isStreamed) conversation.keep(conversation.turns, summary.first_index);
    else if (isChanged || conversation.next < summary?.next_index) await conversation.refresh(summary?.first_index ?? 0);
    // A stream needs a leader, and cannot search.
    const canStream = canGrow && reach === "latest" && !this.sought && !document.hidden;
    if (canStream && this.streamed === null && monotonicSeconds() >= this.nextStreamTime) this.stream();
  }

  /** Shows entries as they are written. However the stream ends, the refresh after it shows why. */
  async stream() {
    const { epoch, next } = this.conversation;
    const start = next > 0 ? `&start_after=${next - 1}&epoch=${epoch}` : "";
    const path = pathOf("sessions", this.session, `/stream?live=sse${start}`);
    this.streamed = epoch;
    this.nextStreamTime = monotonicSeconds() + SECONDS_BETWEEN_REFRESHES;
    try {
      for await (const { event, data } of serverEvents(path, this.signal)) {
        if (event === "data") await this.inTurn(() => this.conversation.extend(epoch, data));
      }
    } catch {
      if (this.signal.aborted) return;
    }
    this.streamed = null;
    this.refresh();
  }

  showState(state) {
    const text = JSON.stringify(state);
    if (text === this.stateText) return;
    this.stateText = text;
    this.title.textContent = glimpse(titleOf(state) ?? "");
    this.title.hidden = !this.title.textContent;
    const names = Object.keys(state);
    const pair = (name) => [el("dt", {}, shown(name)), el("dd", {}, prose(asText(state[name], 0)))];
    const values = () => [
      el("dl", {}, names.slice(0, ROWS).map(pair)),
      names.length > ROWS && textViewer(text, "state.json"),
    ];
    const summary = [el("strong", {}, "State"), " ", glimpse(names.join(", "))];
    this.state.replaceChildren(names.length > 0 ? folded(summary, values, this.state.firstChild?.open) : "");
  }
}

/** Whether a log is being written, or how it ended. Null for an open log without a writer. */
function progressOf({ closed, writer }) {
  const state = (kind, title, detail) => [el("strong", { class: kind }, title), detail && [": ", shown(detail)]];
  if (closed) return closed.stopped ? state("warn", "Stopped", closed.reason) : state("good", "Complete", closed.reason);
  if (writer?.lost) return state("bad", "Writer lost", "incomplete until another writer takes over");
  return writer && state(null, "Being written …");
}

function factsOf(summary) {
  const { name, first_index, next_index, changed_at: changed, ttl, expires_in: left, forked_from: origin } = summary;
  const count = next_index - first_index;
  return [
    progressOf(summary),
    `${number(count)} ${count === 1 ? "entry" : "entries"}`,
    bytes(summary.size),
    changed && [soft("Changed "), age(changed)],
    ttl ? [soft("Expires in "), duration(left ?? ttl), soft(` (TTL ${duration(ttl)})`)] : soft("Does not expire"),
    decodeName(relativeName(name, "")) !== name && [soft("Stored as "), el("code", {}, shown(name))],
    origin && [
      soft("Forked from "), link(to("log", { session: origin.session }), shownName(origin.session)),
      soft(` after #${origin.through}`),
    ],
  ].filter(Boolean).map((fact) => el("span", {}, fact));
}

const isMessage = (entry) => "data" in entry || "data_text" in entry;

/** An entry for a table, with one line of its code or message. */
function brief(entry) {
  if (!isMessage(entry)) {
    const [first, ...others] = entry.code.trim().split("\n");
    const { index, timestamp, output_heap: heap } = entry;
    return { index, timestamp, heap, line: glimpse(first), moreLines: others.length };
  }
  const { speaker, parts } = messageOf(dataOf(entry));
  const { text, title, name } = parts.find((part) => !part.title) ?? parts.at(-1);
  const line = glimpse(title ? [title, name].filter(isText).join(" ") : text);
  return { index: entry.index, timestamp: entry.timestamp, speaker: glimpse(speaker, 40), line };
}

function previewOf({ speaker = "", line, moreLines = 0 }) {
  if (speaker) return el("span", {}, soft(el("bdi", {}, speaker), ": "), el("bdi", {}, line));
  const more = moreLines > 0 && soft(` +${number(moreLines)} ${moreLines === 1 ? "line" : "lines"}`);
  return el("span", {}, el("bdi", { class: "mono" }, line), more);
}

function entryRow(session, entry, title, signal) {
  const { index, heap, timestamp } = entry;
  const cells = [title, previewOf(entry), heap ? heapLink(heap) : null, age(timestamp)];
  return { id: `${index} ${session}`, cells, unfold: () => entryOf(session, index, signal) };
}

/** The heaps of a step, each with a link to open it and a button to download it. */
function heapsOf({ input_heap: input, output_heap: output }) {
  const line = (title, heap) => heap && el("p", { class: "detail" },
    soft(`${title} `), heapLink(heap), " ",
    downloadButton(() => download("heaps", heap), `Download ${title.toLowerCase()}`));
  return [line("Input heap", input), line("Output heap", output)].filter(Boolean);
}

/** What unfolds below an entry of a table. */
async function entryOf(session, index, signal) {
  const path = pathOf("sessions", session, `/entries?order=desc&limit=1&start_after=${index + 1}`);
  const entry = parseExactly(await (await read(path, signal)).text()).entries[0];
  if (entry?.index !== index) return ["This entry was removed."];
  return isMessage(entry) ? [partsView(messageOf(dataOf(entry)).parts, new Map())] : sourceOf(session, entry);
}

/** An entry as it is stored: the JSON of a message, or the code of a step and whatever else it has. */
function sourceOf(session, entry) {
  const more = (title, text) => text && el("p", { class: "detail" }, soft(title, " "), el("code", {}, visible(text)));
  if (isMessage(entry)) {
    const text = entry.data_text ?? JSON.stringify(entry.data);
    return [...textViewer(text, `${session}-${entry.index}.json`), more("ID", entry.id)];
  }
  return [
    ...textViewer(entry.code, `${session}-${entry.index}.txt`),
    ...heapsOf(entry),
    more("Output filesystem", entry.output_fs),
    more("Metadata", entry.meta && JSON.stringify(entry.meta)),
  ];
}
