// @ts-check
// Search across conversations. There is no text index, so one click scans only as much as a budget allows.

/** @typedef {{ isDone?: boolean, cells?: any[], remark?: string }} SearchStep The outcome of a few requests. `isDone`
    is true if they have finished a conversation, and `cells` is its row if it matches. */

/** @type {(scope: Record<string, string>, text?: string) => HTMLElement} */
function findForm(scope, text = "") {
  const label = "Search conversations";
  const field = el("input", { type: "search", "aria-label": label, placeholder: label, required: "", value: text });
  const onsubmit = (event) => {
    event.preventDefault();
    if (field.value === text) route();
    else location.hash = to("find", { ...scope, text: field.value });
  };
  return el("form", { class: "find", onsubmit }, field, el("button", { class: "button" }, "Search"));
}

/** @type {View} */
function findView(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const text = parameters.get("text") ?? "";
  const kind = parameters.get("in") === "threads" ? "thread" : "session";
  const store = `${kind}s`;
  const search = new Search(kind, (kind === "thread" ? searchThreads : searchSessions)(prefix, text, signal), signal);
  const within = prefix ? [link(to(store, { prefix }), shownName(prefix))] : [];
  const steps = trail(link(to(store), `All ${store}`), ...within, "Search");
  const hint = el("p", { class: "detail soft" }, "Finds all words in messages, names and titles, ignoring case and accents.");
  if (text) search.advance();
  return { tab: "sessions", elements: [steps, findForm({ prefix, in: store }, text), hint, ...search.elements] };
}

/** Shows matches as they are found, and how far the search has come. */
class Search {
  /** @param {string} kind @param {AsyncGenerator<SearchStep>} steps @param {AbortSignal} signal */
  constructor(kind, steps, signal) {
    this.kind = kind;
    this.steps = steps;
    this.signal = signal;
    this.searched = 0;
    this.columns = columnsOf("Conversation:title", "Match:message rest", "Changed");
    this.table = table(this.columns);
    this.table.hidden = true;
    this.note = noteElement();
    this.state = el("p", { class: "path", role: "status" });
    this.button = el("button", { class: "button more", hidden: "", onclick: () => this.advance() }, "Search more");
    this.elements = [this.note, this.table, this.state, this.button];
  }

  /** Searches until the end, or until it has spent one budget. */
  async advance() {
    const cost = meter(this.signal);
    const matches = this.table.tBodies;
    const mostRows = matches.length + ROWS;
    let isOver = false;
    let ending = "";
    this.button.hidden = true;
    const progress = el("span", { class: "soft", "aria-hidden": "true" });
    this.state.replaceChildren("Searching … ", progress);
    try {
      while (!isOver && cost.requests < SEARCH_REQUESTS && cost.bytes < SEARCH_BYTES && matches.length < mostRows) {
        const { done, value } = await this.steps.next();
        isOver = done;
        if (value) this.show(value);
        if (this.searched) progress.textContent = counted(this.searched, this.kind);
      }
      if (!isOver) ending = " so far";
      this.button.hidden = isOver;
    } catch (failure) {
      if (failure.name === "AbortError") return;
      ending = " before the search failed";
      showNote(this.note, explain(failure), failure);
    }
    const share = isOver ? `${number(matches.length)} of ` : "";
    this.state.textContent = `Found in ${share}${counted(isOver ? this.searched : matches.length, this.kind)}${ending}.`;
  }

  /** @type {(step: SearchStep) => void} */
  show({ isDone, cells, remark = staleness() }) {
    if (isDone) this.searched += 1;
    if (remark) showNote(this.note, remark);
    if (!cells) return;
    this.table.append(row(this.columns, cells));
    this.table.hidden = false;
  }
}

const ATTACHMENT_NAME = /\/@raftd\/(replies(\/|$)|paused$)/;

/** The node searches entries and titles. The page adds names, and the titles that the node could not search.
    @type {(prefix: string, text: string, signal: AbortSignal) => AsyncGenerator<SearchStep>} */
async function* searchSessions(prefix, text, signal) {
  const found = new Set();
  const scope = `prefix=${encodeURIComponent(prefix)}`;
  try {
    yield* searchEntries(scope, text, found, signal);
  } catch (failure) {
    if (failure.code !== "too_many_sessions") throw failure;
    yield { remark: "There are too many sessions to search their messages. Use a longer prefix, such as a user's." };
  }
  const pages = pagesOf(`v1/sessions?detail=true&state=true&${scope}`, (answer) => answer.sessions, signal);
  for await (const { items, isLast } of pages(ROWS)) {
    // Like the node, it skips replies and paused runs.
    for (const { name, state, changed_at: changed } of items.filter(({ name }) => !ATTACHMENT_NAME.test(name))) {
      const isNew = !found.has(name) && hasWords([name, decodeName(name), titleOf(state) ?? ""], text);
      yield { isDone: true, cells: isNew ? matchCells(name, state, changed, null) : undefined };
    }
    if (isLast) return;
  }
}

/** The newest match of each log, which it adds to `found`.
    @type {(scope: string, text: string, found: Set<string>, signal: AbortSignal) => AsyncGenerator<SearchStep>} */
async function* searchEntries(scope, text, found, signal) {
  const pages = pagesOf(`v1/search?match=words&text=${encodeURIComponent(text)}&${scope}`, (answer) => answer.matches, signal);
  for await (const { items, isLast } of pages(ROWS)) {
    const newest = items.filter(({ session }) => !found.has(session) && found.add(session));
    // Together, so that a page costs neither a round trip nor a layout for each row.
    const summaries = await Promise.all(newest.map(({ session }) => summaryOf(session, signal, "&state=true")));
    for (const [place, { session, index, excerpt }] of newest.entries()) {
      const summary = summaries[place];
      // A log's filter matches the JSON text of messages, and the plain code of steps.
      const exact = firstHit(excerpt, text)?.[0] ?? "";
      const contains = summary?.latest?.output_heap ? exact : JSON.stringify(exact).slice(1, -1);
      const isTitle = titleOf(summary?.state)?.includes(excerpt.replace(/^…|…$/g, "").trim());
      const match = [link(to("log", { session, contains }), `#${index}`), " ", marked(excerpt, text)];
      yield { cells: matchCells(session, summary?.state, summary?.changed_at, !isTitle && match) };
    }
    if (isLast) return;
    yield {};
  }
}

/** @type {(session: string, state: any, changed: string | undefined, match: any) => any[]} */
function matchCells(session, state, changed, match) {
  const title = titleOf(state);
  return [sessionLink(session, ""), [title && el("p", {}, el("bdi", {}, glimpse(title))), match], changed && age(changed)];
}

/** @type {(prefix: string, text: string, signal: AbortSignal) => AsyncGenerator<SearchStep>} */
async function* searchThreads(prefix, text, signal) {
  for await (const { items, isLast } of threadPages(prefix, signal)(ROWS)) {
    for (const id of items) yield* skippingFailure(id, searchThread(id, text, signal));
    if (isLast) return;
  }
}

/** @type {(id: string, text: string, signal: AbortSignal) => AsyncGenerator<SearchStep>} */
async function* searchThread(id, text, signal) {
  const checkpoint = await readCheckpoint(id, await readThreadHead(id, signal), signal);
  const { messages, isCut } = await readThreadMessages(checkpoint, LARGE_BYTES);
  if (isCut) yield { remark: `Only the first ${bytes(LARGE_BYTES)} of a thread are searched.` };
  const texts = messages.flatMap(visibleTexts);
  const match = hasWords(texts, text) && texts.find((each) => firstHit(each, text));
  if (!match && !hasWords([decodeName(id, THREAD_KEPT)], text)) return yield { isDone: true };
  const about = [el("p", {}, el("bdi", {}, firstQuestion(messages))), match && marked(match, text)];
  yield { isDone: true, cells: [threadLink(id), about, checkpoint.time && age(checkpoint.time)] };
}

/** One unreadable conversation does not end the search. An unavailable node does.
    @type {(name: string, steps: AsyncGenerator<SearchStep>) => AsyncGenerator<SearchStep>} */
async function* skippingFailure(name, steps) {
  try {
    yield* steps;
  } catch (failure) {
    if (failure.name === "AbortError" || reach === "nothing") throw failure;
    yield { remark: `Some conversations were skipped, such as ${visible(decodeName(name))}: ${failure.message}` };
  }
}

/** An approximation of the node's folding. @type {(text: string) => string} */
const plainText = (text) => text.normalize("NFKD").toUpperCase().replace(/[\u0300-\u036f]/g, "").replace(/[‘’]/g, "'");

/** @type {(text: string) => string[]} */
const searchWords = (text) => plainText(text).split(/\p{P}*(?:^|\s|$)\p{P}*/u).filter(Boolean);

/** @type {(texts: string[], sought: string) => boolean} */
function hasWords(texts, sought) {
  const [all, words] = [plainText(texts.join(" ")), searchWords(sought)];
  return words.length > 0 && words.every((word) => all.includes(word));
}

/** @type {(text: string) => RegExp} */
const inAnyCase = (text) => new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "iu");

/** The whole phrase, or else the first of its words. @type {(text: string, sought: string) => RegExpMatchArray} */
function firstHit(text, sought) {
  const words = searchWords(sought);
  const isHit = ([token]) => words.some((word) => plainText(token).includes(word));
  return inAnyCase(sought.trim()).exec(text) ?? [...text.matchAll(/[^\s…]+/g)].find(isHit);
}

/** Without system prompts, reasoning and images. @type {(data: any) => string[]} */
function visibleTexts(data) {
  const { role, parts } = messageOf(data);
  const shown = role === "other" ? [] : parts.flatMap((part) => part.parts ?? part);
  const isVisible = ({ title }) => !/^(Image|Stored)|thinking$|^reasoning/i.test(title);
  return shown.filter(isVisible).map((part) => part.text ?? asText(part.value, 0));
}

/** The match with its surroundings.
    @type {(text: string, sought: string) => HTMLElement} */
function marked(text, sought) {
  const found = firstHit(text, sought);
  const [match, place] = [found?.[0] ?? "", found?.index ?? 0];
  const start = cut(text, Math.max(0, place - 40)).length;
  return el("bdi", { class: "soft" }, start > 0 && "…", glimpse(text.slice(start, place)),
    el("mark", {}, glimpse(match)), glimpse(text.slice(place + match.length), 80));
}
