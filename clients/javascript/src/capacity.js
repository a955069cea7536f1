// Predicts whether a write fits --max-session-size, which nodes check only after the write's condition.

import { encodeAll, encodeEntry } from "./entries.js";
import { stringify } from "./json.js";

/** @typedef {import("./session.js").Session} Session */

/** What a node adds to an entry's size, within a few bytes. */
const ENTRY_OVERHEAD_BYTES = 30;
const utf8 = new TextEncoder();

/**
 * The approximate bytes that they take in a log.
 * @param {import("./entries.js").EncodedEntry[]} entries
 */
export function sizeOf(entries) {
  return entries.reduce((sum, { id = "", text }) => sum + ENTRY_OVERHEAD_BYTES + utf8.encode(id + text).length, 0);
}

/**
 * The approximate bytes that the write adds to the log's size.
 * @param {Session} log @param {import("./reply.js").Question} write @param {import("./session.js").Transcript} head
 */
export async function growthOf(log, { append = [], set, unset = [], truncate = Infinity }, head) {
  const state = { ...head.state, ...set };
  for (const name of unset) delete state[name];
  const [before, after] = [head.state, state].map((each) => utf8.encode(stringify(each)).length);
  const removed = truncate < head.nextIndex
    ? (await log.read({ last: head.nextIndex - Number(truncate) })).entries
    : [];
  return sizeOf(encodeAll(append)) + after - before - storedSizeOf(removed);
}

/** @param {import("./entries.js").Entry[]} entries */
function storedSizeOf(entries) {
  try {
    return sizeOf(entries.map(({ id, code, data = code }) => encodeEntry({ id, data })));
  } catch (error) {
    // Python can nest a message more deeply than `JSON.stringify` can.
    if (error instanceof RangeError) return Infinity;
    throw error;
  }
}

/**
 * Throws InvalidRequest if these bytes and one more empty entry would exceed the limit. It changes nothing: nodes check
 * the limit before the index of a step. Other errors are left to the real write.
 * @param {Session} log @param {number} growth
 */
export async function checkCapacity(log, growth) {
  if (growth <= 0) return;
  await log.append(" ".repeat(growth), "-", { expectedIndex: Number.MAX_SAFE_INTEGER })
    .catch((error) => error?.code === "log_too_large" && Promise.reject(error));
}
