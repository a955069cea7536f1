// Messages shown as a conversation.

/** The newest entries of a log, oldest first. Earlier ones are read on request. */
class Conversation {
  /** - `path(query)`: that of the entries, newest first.
      - `inTurn(action)`: runs it when no other read is under way. */
  constructor(session, path, empty, signal, inTurn) {
    Object.assign(this, { session, path, empty, signal, turns: [], epoch: null, next: 0, earlier: null });
    /** The names of tools by the IDs of their calls, since most results have only the ID. */
    this.tools = new Map();
    /** Whether strings are the tokens of a streamed reply, which are shown as one text. */
    this.hasTokens = false;
    /** What is shown: the turns, with each run of tokens joined. */
    this.rows = [];
    this.list = el("ol", { class: "turns", "aria-label": "Conversation" });
    this.state = el("p", { class: "path soft" }, "Loading …");
    const button = (title, onclick) => el("button", { class: "button", hidden: "", onclick }, title);
    this.more = button("Show earlier", () => inTurn(() => this.showEarlier()));
    this.latest = button("Jump to latest", scrollToEnd);
    this.elements = [el("p", { class: "bar" }, this.more, this.latest), this.list, this.state];
  }

  /** Reads what was appended, or all again after a truncation. `first` is the index of the log's first entry. */
  async refresh(first) {
    const batch = await this.readBack(null, (epoch) => (epoch === this.epoch ? this.next : 0));
    const isContinued = batch.epoch === this.epoch && batch.isJoined;
    const old = new Map(this.turns.map((turn) => [turn.entry.index, turn]));
    // An entry that a truncation has left keeps its element, with what is unfolded in it.
    const fresh = batch.turns.map((turn) => {
      const known = old.get(turn.entry.index);
      return isSameEntry(known?.entry, turn.entry) ? known : turn;
    });
    if (!isContinued) this.earlier = batch.earlier;
    Object.assign(this, { epoch: batch.epoch, next: batch.next });
    this.keep([...(isContinued ? this.turns : []), ...fresh], first);
  }

  /** Adds the entries of a stream's event, unless a refresh has read them or has found another epoch. */
  extend(epoch, text) {
    const entries = parseExactly(text).filter(({ index }) => index >= this.next);
    if (epoch !== this.epoch || entries.length === 0) return;
    this.next = entries.at(-1).index + 1;
    this.keep([...this.turns, ...entries.map((entry) => ({ entry, size: text.length / entries.length }))], 0);
  }

  /** Shows the turns from the index `first` on, without the oldest if there are too many. */
  keep(candidates, first) {
    const turns = candidates.filter(({ entry }) => entry.index >= first);
    let size = turns.reduce((sum, turn) => sum + turn.size, 0);
    let rows = this.rowsIn(turns);
    const most = Math.max(MOST_ROWS, this.rowsIn(this.turns));
    while (rows > most || (size > 8 * BATCH_CHARACTERS && turns.length > 1)) {
      rows -= this.rowsIn(turns.slice(0, 1));
      size -= turns.shift().size;
      this.earlier = turns[0].entry.index;
    }
    if (this.earlier <= first) this.earlier = null;
    const { scrollHeight, clientHeight } = document.documentElement;
    const isFollowing = scrollY > 0 && scrollY + clientHeight > scrollHeight - 40;
    this.show(turns);
    if (isFollowing) scrollToEnd();
  }

  async showEarlier() {
    if (this.earlier === null) return;
    const batch = await this.readBack(this.earlier, () => 0);
    // The log was truncated, and a refresh follows.
    if (batch.epoch !== this.epoch) return;
    this.earlier = batch.earlier;
    this.show([...batch.turns, ...this.turns]);
  }

  /** One batch of the entries below the index `before` and from `floorOf(epoch)` on. `earlier` is where the next batch
      begins; `isJoined` is true if no entry lies between the floor and the batch. */
  async readBack(before, floorOf) {
    const batch = { turns: [], earlier: before };
    for (let size = 0; this.rowsIn(batch.turns) < ENTRIES && size < BATCH_CHARACTERS && !batch.isJoined;) {
      const after = batch.earlier === null ? "" : `&start_after=${batch.earlier}`;
      const isInText = size > 0 && this.isToken(batch.turns[0]);
      const limit = isInText ? MOST_ROWS : ENTRIES - this.rowsIn(batch.turns);
      const text = await (await read(this.path(`&limit=${limit}${after}`), this.signal)).text();
      const { entries, next, epoch, next_index: end } = parseExactly(text);
      if (size > 0 && epoch !== batch.epoch) break;
      if (size === 0) Object.assign(batch, { epoch, next: end });
      const floor = floorOf(epoch);
      for (const entry of entries) {
        if (entry.index >= floor) batch.turns.unshift({ entry, size: text.length / entries.length });
      }
      batch.earlier = next;
      batch.isJoined = next === null || next <= floor;
      size += text.length;
    }
    return batch;
  }

  isToken(turn) {
    return this.hasTokens && turn && !turn.entry.id && isMessage(turn.entry) && isText(dataOf(turn.entry));
  }

  /** The number of turns that are not tokens. */
  rowsIn(turns) {
    return turns.filter((turn) => !this.isToken(turn)).length;
  }

  /** A run of tokens keeps its row until it changes. */
  rowsOf(turns) {
    const known = new Map(this.rows.map((row) => [row.first, row]));
    const rows = [];
    for (let start = 0, end = 1; start < turns.length; start = end++) {
      if (!this.isToken(turns[start])) {
        rows.push(turns[start]);
        continue;
      }
      while (this.isToken(turns[end])) end++;
      const [first, last] = [turns[start], turns[end - 1]];
      const content = () => turns.slice(start, end).map(({ entry }) => dataOf(entry)).join("");
      const { index, timestamp } = first.entry;
      const row = known.get(first);
      rows.push(row?.last === last ? row : { first, last, entry: { index, timestamp, data: content() } });
    }
    return rows;
  }

  show(turns) {
    const rows = this.rowsOf(turns);
    const kept = new Set(rows);
    for (const row of this.rows) if (!kept.has(row)) row.element.remove();
    let place = this.list.firstChild;
    for (const row of rows) {
      row.element ??= turnView(this.session, row.entry, this.tools, row.last?.entry.index);
      if (row.element === place) place = place.nextSibling;
      else this.list.insertBefore(row.element, place);
    }
    this.rows = rows;
    this.turns = turns;
    this.more.hidden = this.earlier === null;
    this.latest.hidden = rows.length < 10;
    this.state.textContent = turns.length === 0 ? this.empty : "";
  }
}

const scrollToEnd = () => scrollTo(0, document.documentElement.scrollHeight);
/** A message from a stream lacks the empty fields of a step. */
const contentOf = (entry) => JSON.stringify(isMessage(entry) ? [entry.id, entry.data, entry.data_text] : entry);
const isSameEntry = (one, other) => one?.timestamp === other.timestamp && contentOf(one) === contentOf(other);

/** With `lastIndex`, the entry stands for the tokens up to that index. */
function turnView(session, entry, tools, lastIndex) {
  const step = { speaker: "step", parts: [{ title: "Heap", name: entry.output_heap, value: entry.code, step: entry }] };
  const data = lastIndex === undefined ? dataOf(entry) : { role: "assistant", content: entry.data };
  const { role, speaker, parts } = isMessage(entry) ? messageOf(data) : step;
  const toggle = () => {
    const source = turn.querySelector(".source");
    button.setAttribute("aria-expanded", !source);
    if (source) source.remove();
    else turn.append(el("div", { class: "source" }, sourceOf(session, entry)));
  };
  const attributes = { "aria-expanded": "false", title: "Show the stored entry", onclick: toggle };
  const button = el("button", attributes, `#${entry.index}${lastIndex > entry.index ? `–${lastIndex}` : ""}`);
  const turn = el("li", { class: "turn", "data-role": role },
    el("bdi", { class: "speaker" }, glimpse(speaker, 40)),
    partsView(parts, tools),
    el("span", { class: "stamp" }, entry.timestamp && age(entry.timestamp), button));
  return turn;
}

function partsView(parts, tools) {
  const rest = parts.length - SHOWN_PARTS;
  return el("div", { class: "parts" },
    parts.slice(0, SHOWN_PARTS).map((part) => partView(part, tools)),
    rest > 0 && folded(`${number(rest)} more ${rest === 1 ? "part" : "parts"}`,
      () => partsView(parts.slice(SHOWN_PARTS), tools)));
}

function partView({ text, title, name, call, isError, value, parts, image, step }, tools) {
  if (!title) return markdown(text);
  if (isText(call) && isText(name)) tools.set(call, name);
  const tool = isText(name) ? name : tools.get(call);
  const start = text ?? parts?.find((part) => part.text)?.text ?? asText(value, 0);
  const hint = image ? bytes(Math.floor(image.split(/[,=]/, 2)[1].length * 0.75)) : glimpse(start);
  const summary = [
    el("span", { class: isError && "bad" }, glimpse(title, 60)), " ",
    tool && [el("strong", {}, el("bdi", {}, glimpse(tool, 60))), " "],
    el("bdi", { class: text === undefined ? "mono" : "quote" }, hint),
  ];
  return folded(summary, () => {
    if (image) return imageView(image);
    if (parts) return partsView(parts, tools);
    if (step) return [code(value), heapsOf(step)];
    return text === undefined ? code(asText(value, 2)) : markdown(text);
  }, Boolean(image || parts?.some((part) => part.image)));
}

/** `content()` is called when it is first opened. */
function folded(summary, content, isOpen = false) {
  const fill = () => details.open && details.children.length === 1 && details.append(el("div", {}, content()));
  const details = el("details", { open: isOpen && "", ontoggle: () => void fill() }, el("summary", {}, summary));
  fill();
  return details;
}

/** The start of a text as one line. */
function glimpse(text, length = 160) {
  return visible(cut(text, length).replace(/\s+/g, " "), JOINERS) + (text.length > length ? "…" : "");
}

/** They are part of emoji and of some scripts. */
const JOINERS = "\u200c\u200d";
const cut = (text, length) => text.slice(0, length - (text.codePointAt(length - 1) > 0xffff ? 1 : 0));
const readable = (text) => visible(text.replaceAll("\r\n", "\n"), `\n\t${JOINERS}`);

/** Text with its line breaks. Of a long one it shows the start. */
function prose(text) {
  if (text.length <= SHOWN_CHARACTERS) return el("p", { class: "prose" }, readable(text));
  return el("div", {}, el("p", { class: "prose" }, readable(cut(text, SHOWN_CHARACTERS)), "…"), fullText(text));
}

const fullText = (text) => folded(`Full text, ${number(text.length)} characters`, () => textViewer(text, "text.txt"));

function code(text) {
  if (text.length > SHOWN_CHARACTERS) return textViewer(text, "text.txt");
  return el("pre", { tabindex: "0" }, readable(text));
}

function textViewer(text, file) {
  const data = utf8(text);
  return viewer(data.subarray(0, SHOWN_BYTES), data.length, () => saveAs(file, new Blob([data])));
}
