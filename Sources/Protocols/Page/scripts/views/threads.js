// @ts-check
// LangGraph threads: their list, and the newest checkpoint of one.

/** @type {View} */
function threads(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const lazy = lazyCells(signal);
  const known = new Map();
  const load = async (id) => {
    const head = await readThreadHead(id, signal);
    if (!head || known.get(id)?.revision !== head.revision) {
      const cells = await threadCells(await readCheckpoint(id, head, signal));
      known.set(id, { revision: head.revision, cells });
    }
    return known.get(id).cells;
  };
  const list = new List({
    columns: columnsOf("Thread:title", "Preview:preview", "Messages:number", "Step:number", "Changed"),
    pages: threadPages(prefix, signal),
    item: (id) => ({ id, cells: [threadLink(id), ...lazy(id, list.turn, 4, () => load(id))] }),
    empty: "No matching threads.",
  });
  const heading = el("div", { class: "heading" }, findForm({ prefix, in: "threads" }), storeChoice("threads"));
  const scope = threadChanges(encodeID(prefix, THREAD_KEPT));
  return { tab: "sessions", search: "Thread prefix", elements: [heading, ...list.elements], list, scope };
}

/** @type {(id: string) => HTMLElement} */
const threadLink = (id) => link(to("thread", { id }), shown(decodeName(id, THREAD_KEPT)));

/** The channels of the graph's state, without LangGraph's own.
    @type {(checkpoint: Checkpoint) => string[]} */
const stateChannels = ({ channels }) => [...channels.keys()].filter((name) => !/^(branch:|__pregel)/.test(name));

/** @type {(checkpoint: Checkpoint) => Promise<any[]>} */
async function threadCells(checkpoint) {
  const { messages, total } = await readThreadMessages(checkpoint, SHOWN_BYTES);
  const channels = glimpse(stateChannels(checkpoint).join(", ")) || "empty";
  const preview = el("bdi", {}, firstQuestion(messages) ?? soft("State: ", channels));
  return [preview, total && number(total), checkpoint.step, checkpoint.time && age(checkpoint.time)];
}

/** @type {View} */
function thread(parameters, signal) {
  const id = parameters.get("id") ?? "";
  const list = new Thread(id, signal);
  const steps = trail(link(to("threads"), "All threads"), el("strong", {}, shown(decodeName(id, THREAD_KEPT))));
  steps.append(" · ", link(to("keys", { prefix: `${CHECKPOINTS}${id}/` }), "Stored\u00a0keys"));
  return { tab: "sessions", elements: [steps, list.note, list.body], list, scope: threadChanges(id, "//") };
}

/** The state and the newest messages of a thread. */
class Thread {
  /** @param {string} id @param {AbortSignal} signal */
  constructor(id, signal) {
    this.id = id;
    this.signal = signal;
    this.note = noteElement();
    this.body = el("div", {}, el("p", { class: "path soft" }, "Loading …"));
    this.queue = Promise.resolve();
    this.revision = null;
    this.shownCount = ENTRIES;
    /** The `{ text, element }` of the shown messages by index. Unchanged ones keep what is unfolded in them. */
    this.turns = new Map();
    this.tools = new Map();
  }

  refresh() {
    return (this.queue = this.queue.then(() => this.read()).then(
      () => showNote(this.note, staleness()),
      (failure) => {
        if (failure.name === "AbortError") return;
        this.revision = null;
        this.body.replaceChildren();
        showNote(this.note, explain(failure), failure);
      }));
  }

  async read() {
    const head = await readThreadHead(this.id, this.signal);
    if (head?.revision === this.revision) return;
    const checkpoint = await readCheckpoint(this.id, head, this.signal);
    const { messages, total, isCut } = await readThreadMessages(checkpoint, LARGE_BYTES);
    const { step, time, channels } = checkpoint;
    const facts = [
      total === undefined ? "The newest checkpoint has no list of messages" : counted(total, "message"),
      step !== undefined && [soft("Step "), step],
      time && [soft("Changed "), age(time)],
    ];
    const names = stateChannels(checkpoint).filter((name) => name !== "messages" || total === undefined);
    this.body.replaceChildren(el("div", {},
      el("div", { class: "facts" }, facts.filter(Boolean).map((fact) => el("span", {}, fact))),
      el("div", { class: "state" }, names.slice(0, ROWS).map((name) => channelView(name, channels.get(name)))),
      isCut && el("p", { class: "note" }, `Only the first ${bytes(LARGE_BYTES)} of the messages were read.`),
      this.messagesView(messages)));
    this.revision = head.revision;
  }

  /** @type {(messages: any[]) => HTMLElement} */
  messagesView(messages) {
    const first = Math.max(0, messages.length - this.shownCount);
    this.turns = new Map([...messages.entries()].slice(first).map(([index, data]) => {
      const text = asText(data, 0);
      const old = this.turns.get(index);
      return [index, old?.text === text ? old : { text, element: turnView(this.id, { index, data }, this.tools) }];
    }));
    const onclick = () => {
      this.shownCount += ENTRIES;
      view.replaceWith(this.messagesView(messages));
    };
    const view = el("div", {},
      first > 0 && el("p", { class: "bar" }, el("button", { class: "button", onclick }, "Show earlier")),
      el("ol", { class: "turns", "aria-label": "Conversation" }, [...this.turns.values()].map((turn) => turn.element)));
    return view;
  }
}

/** A channel, which is read when it is unfolded.
    @type {(name: string, load: (limit: number) => Promise<Unpacked>) => HTMLElement} */
function channelView(name, load) {
  return folded(["State ", el("strong", {}, shown(name))], () => awaited(load(LARGE_BYTES).then(({ value, isCut }) =>
    [isCut && soft(`Only the first ${bytes(LARGE_BYTES)} were read.`), code(asText(value, 2))])));
}
