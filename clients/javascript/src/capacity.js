// Predicts whether a write fits --max-session-size, which nodes check only after the write's condition.

import { encodeAll, encodeEntry } from "./entries.js";
import { parse, stringify } from "./json.js";

/** @typedef {import("./session.js").Session} Session */

/** What a node adds to the size of a message's id and data. */
const MESSAGE_OVERHEAD_BYTES = 27;
/** The same for the code of the step that `checkCapacity` sends. */
const PROBE_OVERHEAD_BYTES = 28;
const utf8 = new TextEncoder();

/** @param {number} number */
const varintSize = (number) => Math.ceil(number.toString(2).length / 7);

/** @param {string} text */
function textSize(text) {
  const { length } = utf8.encode(text);
  return varintSize(length) + length;
}

/** @param {Record<string, unknown>} state */
function stateSize(state) {
  const members = Object.entries(parse(stringify(state)));
  return members.reduce((sum, [name, value]) => sum + textSize(name) + textSize(stringify(value)), 0);
}

/**
 * The bytes that they take in a log.
 * @param {import("./entries.js").EncodedEntry[]} entries
 */
export function sizeOf(entries) {
  return entries.reduce(
    (sum, { id, text }) => sum + MESSAGE_OVERHEAD_BYTES + (id ? textSize(id) : 0) + textSize(text),
    0,
  );
}

/**
 * The bytes that the write adds to the log's size. -Infinity if the size of what it removes is unknown.
 * @param {Session} log @param {import("./reply.js").Question} write @param {import("./session.js").Transcript} head
 */
export async function growthOf(log, { append = [], set, unset = [], truncate = Infinity }, head) {
  const state = { ...head.state, ...set };
  for (const name of unset) delete state[name];
  const [before, after] = [head.state, state].map(stateSize);
  const removed = truncate < head.nextIndex
    ? (await log.read({ last: head.nextIndex - Number(truncate) })).entries
    : [];
  return sizeOf(encodeAll(append)) + after - before - storedSizeOf(removed);
}

/** @param {import("./entries.js").Entry[]} entries */
function storedSizeOf(entries) {
  if (entries.some(({ outputHeap }) => outputHeap)) return Infinity;
  try {
    return sizeOf(entries.map(({ id, data }) => encodeEntry({ id, data })));
  } catch (error) {
    // Python can nest a message more deeply than `JSON.stringify` can.
    if (error instanceof RangeError) return Infinity;
    throw error;
  }
}

/**
 * Throws InvalidRequest if these bytes would exceed the limit. It changes nothing: nodes check the limit before the
 * index of a step. Other errors, and a growth below a step's size, are left to the real write.
 * @param {Session} log @param {number} growth
 */
export async function checkCapacity(log, growth) {
  const length = growth - PROBE_OVERHEAD_BYTES - varintSize(growth - PROBE_OVERHEAD_BYTES);
  if (length <= 0) return;
  await log.append(" ".repeat(length), "-", { expectedIndex: Number.MAX_SAFE_INTEGER })
    .catch((error) => error?.code === "log_too_large" && Promise.reject(error));
}
