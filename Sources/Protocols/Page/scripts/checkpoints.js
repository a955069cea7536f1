// @ts-check
// Reads the newest checkpoint of a LangGraph thread. The Python client defines the layout, in langgraph/_keys.py and
// langgraph/_keyed/records.py.

const CHECKPOINTS = "langgraph/checkpoints/";
/** The last segment of the key that names the newest checkpoint. */
const CHECKPOINT_HEAD = "0b704040~";
/** The last segment of the key that marks a thread as a session log. */
const LOG_MARKER = "0b7040400b704040~";
/** The characters that are not percent-encoded in a thread's ID. */
const THREAD_KEPT = ":|";

/** @typedef {{ value: any, isCut: boolean }} Unpacked */
/** @typedef {{ key: string, revision: number, value?: string, value_base64?: string, log?: ThreadLog }} StoredKey */
/** @typedef {{ time?: string, step?: number, channels: Map<string, (limit: number) => Promise<Unpacked>> }} Checkpoint
    Each channel has a function that reads at most `limit` bytes of its value. */

/** The pages of the stored IDs of the threads with a plain prefix.
    @type {(prefix: string, signal: AbortSignal) => (count: number) => AsyncGenerator<Fields>} */
function threadPages(prefix, signal) {
  const path = `v1/kv?delimiter=/&values=false&${threadScope(encodeID(prefix, THREAD_KEPT))}`;
  return pagesOf(path, ({ prefixes }) => prefixes.map((folder) => folder.slice(CHECKPOINTS.length, -1)), signal);
}

/** @type {(start: string) => string} */
const threadScope = (start) => `prefix=${encodeURIComponent(CHECKPOINTS + start)}`;

/** What to watch for the threads whose stored ID has this beginning, or their keys in `folder`.
    @type {(start: string, folder?: string) => string} */
const threadChanges = (start, folder = "") =>
  `${threadScope(start + folder)}&sessions=${encodeURIComponent((THREAD_LOGS + start).slice(0, KEPT_OF_LOG_NAME))}`;

/** The first key of a thread's root namespace: its head, or without one its newest checkpoint. The marker of a log
    comes with the log, and has its revision.
    @type {(thread: string, signal: AbortSignal) => Promise<StoredKey | undefined>} */
async function readThreadHead(thread, signal) {
  const [head] = (await readJSON(`v1/kv?limit=1&${threadScope(`${thread}//`)}`, signal)).entries;
  if (!head?.key.endsWith(`/${LOG_MARKER}`)) return head;
  const log = await readThreadLog(thread, signal);
  return log && { key: head.key, revision: log.revision, log };
}

/** @type {(thread: string, head: StoredKey | undefined, signal: AbortSignal) => Promise<Checkpoint>} */
async function readCheckpoint(thread, head, signal) {
  if (!head) throw new Error("the thread has no checkpoint");
  if (head.log) return readLogCheckpoint(head.log, signal);
  const readRecord = async (key) => splitRecord(await beginningOf(await read(pathOf("kv", key), signal), LARGE_BYTES));
  let summary = splitRecord(head.value_base64 ? fromBase64(head.value_base64) : utf8(head.value));
  let id = head.key.split("/").pop();
  if (id === CHECKPOINT_HEAD) {
    id = `${Array.from(summary.content, (byte) => (255 - byte).toString(16).padStart(2, "0")).join("")}~`;
    summary = await readRecord(`${CHECKPOINTS}${thread}//${id}`);
  }
  const attachments = `langgraph/attachments/${thread}//${id}/`;
  // A record without `values` is a whole checkpoint.
  const { format, content, upload, part_count: parts } =
    summary.values ? await readRecord(`${attachments}state`) : summary;
  const state = upload ? await readParts(`${attachments}parts/${upload}/`, parts, LARGE_BYTES, signal) : content;
  const { checkpoint, metadata } = unpack(format, state);
  const channels = new Map();
  for (const [name, value] of Object.entries(checkpoint.channel_values ?? {})) {
    channels.set(name, () => Promise.resolve({ value, isCut: state.length === LARGE_BYTES }));
  }
  for (const [name, [, format, upload, parts]] of Object.entries(summary.values ?? {})) {
    channels.set(name, async (limit) => {
      const data = await readParts(`langgraph/threads/${thread}/values/${upload}/`, parts, limit, signal);
      return { value: unpack(format, data), isCut: data.length === limit };
    });
  }
  const step = (summary.values && summary.format ? unpack(summary.format, summary.content) : metadata)?.step;
  return { time: checkpoint.ts, step, channels };
}

/** The channel `messages`, from its first `limit` bytes. `total` is absent if there is no such list.
    @type {(checkpoint: Checkpoint, limit: number) => Promise<{ messages: any[], total?: number, isCut: boolean }>} */
async function readThreadMessages({ channels }, limit) {
  const { value = null, isCut = false } = (await channels.get("messages")?.(limit)) ?? {};
  if (!Array.isArray(value)) return { messages: [], isCut };
  return { messages: value, total: value["total"], isCut };
}

/** The members of a record's first line, and the `content` after it.
    @type {(data: Uint8Array) => Fields} */
function splitRecord(data) {
  const end = data.indexOf(0x0a);
  const line = dataOf({ data_text: new TextDecoder().decode(data.subarray(0, end)) });
  if (!isRecord(line) || (line["needs_raftd_0.4"] ?? 1) !== 1) throw new Error("the checkpoint has an unknown layout");
  return { ...line, content: data.subarray(end + 1) };
}

/** The first `limit` bytes of a value in `count` keys, or in a heap if `count` is null.
    @type {(folder: string, count: number | null, limit: number, signal: AbortSignal) => Promise<Uint8Array>} */
async function readParts(folder, count, limit, signal) {
  if (count === null) {
    const options = { headers: { Range: `bytes=0-${limit - 1}` } };
    return beginningOf(await read(pathOf("heaps", `${folder}heap`), signal, options), limit);
  }
  const parts = [];
  for (let left = limit; parts.length < count && left > 0; left -= parts.at(-1).length) {
    if (parts.length === MOST_REQUESTS) throw new Error("the value has too many parts");
    const key = folder + String(parts.length).padStart(6, "0");
    parts.push(await beginningOf(await read(pathOf("kv", key), signal), left));
  }
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}

/** @type {(format: string, data: Uint8Array) => any} */
function unpack(format, data) {
  if (format !== "msgpack") throw new Error(`only the application can decode the format ${glimpse(`${format}`, 40)}`);
  return new Unpacker(data).value();
}
