// @ts-check
// Reads the newest checkpoint of a LangGraph thread that is a session log. The Python client defines the entries, in
// langgraph/_log/entries.py.

const THREAD_LOGS = "langgraph/";
/** A longer name of a log ends in a hash, after the bytes that it keeps. */
const LONGEST_LOG_NAME = 512;
const KEPT_OF_LOG_NAME = 448;
/** The most bytes that are read of a log. */
const THREAD_LOG_BYTES = 4 * LARGE_BYTES;

/** @typedef {{ name: string, revision: number, epoch: number, last: Fields }} ThreadLog */
/** @typedef {{ format: string, size: number, ranges: number[][], data: Uint8Array }} ThreadBlob */

/** The end of a thread's log, unless it has no entries.
    @type {(thread: string, signal: AbortSignal) => Promise<ThreadLog | undefined>} */
async function readThreadLog(thread, signal) {
  let name = THREAD_LOGS + thread;
  if (name.length > LONGEST_LOG_NAME) {
    const query = `limit=${MOST_ROWS}&prefix=${encodeURIComponent(name.slice(0, KEPT_OF_LOG_NAME))}`;
    const { sessions } = await readJSON(`v1/sessions?detail=true&state=true&${query}`, signal);
    name = sessions.find(({ state }) => state?.thread === thread)?.name;
    if (!name) return undefined;
  }
  const path = pathOf("sessions", name, "/entries?fields=index,data&order=desc&limit=1");
  const { entries: [last], revision, epoch } = await readJSON(path, signal);
  return last && { name, revision, epoch, last };
}

/** @type {(log: ThreadLog, signal: AbortSignal) => Promise<Checkpoint>} */
async function readLogCheckpoint(log, signal) {
  const budget = { requests: MOST_REQUESTS, bytes: THREAD_LOG_BYTES };
  // A subgraph may have filled the last segments.
  for (let end = log.last.index + 1, length = dataOf(log.last).at + 1; length > 0;) {
    const entries = await readSegment(log, end - length, end, budget, signal);
    const directory = entries.find(({ kind }) => kind === "directory");
    if (directory?.layout !== 1) throw new Error("the checkpoint has an unknown layout");
    const record = entries.filter(({ kind, ns }) => kind === "checkpoint" && !ns).at(-1);
    if (record) return logCheckpoint(record, blobsOf(entries));
    end -= length;
    length = directory.segments.at(-1)?.[0] ?? 0;
  }
  throw new Error("the thread has no checkpoint");
}

/** @type {(log: ThreadLog, start: number, end: number, budget: Fields, signal: AbortSignal) => Promise<Fields[]>} */
async function readSegment({ name, epoch }, start, end, budget, signal) {
  const entries = [];
  for (let index = start; index < end; index = start + entries.length) {
    if (budget.requests-- === 0 || budget.bytes < 0) throw new Error("the checkpoint is too large to show");
    const query = `limit=${Math.min(MOST_ROWS, end - index)}${index ? `&start_after=${index - 1}` : ""}`;
    const page = await readJSON(pathOf("sessions", name, `/entries?fields=index,data&${query}`), signal);
    if (page.epoch !== epoch || page.entries[0]?.index !== index) throw new Error("the thread has changed meanwhile");
    for (const entry of page.entries.map(dataOf)) {
      entries.push(entry);
      budget.bytes -= entry.body.length;
    }
  }
  return entries;
}

/** By number. `data` are the literal bytes, without the checksum.
    @type {(entries: Fields[]) => Map<number, ThreadBlob>} */
function blobsOf(entries) {
  const blobs = new Map();
  let parts = [];
  for (const entry of entries) {
    parts.push(atob(entry.body));
    if (entry.kind === "part") continue;
    const text = parts.join("");
    const body = new Uint8Array(text.length).map((_, place) => text.charCodeAt(place));
    let place = 0;
    for (const [number, format, size, ranges, cipher, length] of entry.blobs ?? []) {
      const data = body.subarray(place + 4, place + length);
      blobs.set(number, { format: cipher ? `${format}+${cipher}` : format, size, ranges, data });
      place += length;
    }
    parts = [];
  }
  return blobs;
}

/** @type {(record: Fields, blobs: Map<number, ThreadBlob>) => Checkpoint} */
function logCheckpoint(record, blobs) {
  const load = (number, limit = LARGE_BYTES) => {
    const { format, size } = blobs.get(number);
    return { value: unpack(format, rebuildBlob(blobs, number, Math.min(size, limit))), isCut: size > limit };
  };
  const { value: { checkpoint, metadata }, isCut } = load(record.state);
  const channels = new Map();
  for (const [name, value] of Object.entries(checkpoint.channel_values ?? {})) {
    channels.set(name, () => Promise.resolve({ value, isCut }));
  }
  for (const [name, [number]] of Object.entries(record.values ?? {})) {
    channels.set(name, (limit) => Promise.resolve().then(() => load(number, limit)));
  }
  return { time: checkpoint.ts, step: (record.metadata ? load(record.metadata).value : metadata)?.step, channels };
}

/** The first `size` bytes of a value. Its ranges are followed back to literal bytes, whose source is 0.
    @type {(blobs: Map<number, ThreadBlob>, number: number, size: number) => Uint8Array} */
function rebuildBlob(blobs, number, size) {
  const result = new Uint8Array(size);
  const wanted = [[number, 0, size, 0]];
  while (wanted.length > 0) {
    const [own, start, length, destination] = wanted.pop();
    const { ranges, data } = blobs.get(own);
    let place = 0;
    for (const [source, offset, count] of ranges.length > 0 ? ranges : [[0, 0, data.length]]) {
      const first = Math.max(start, place);
      const overlap = Math.min(start + length, place + count) - first;
      const [from, to] = [offset + first - place, destination + first - start];
      if (source >= own) throw new Error("the thread's log is damaged");
      if (overlap > 0 && source === 0) result.set(data.subarray(from, from + overlap), to);
      else if (overlap > 0) wanted.push([source, from, overlap, to]);
      place += count;
    }
  }
  return result;
}
