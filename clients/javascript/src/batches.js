// Turns a `session_extend` into one `session_append` for each entry, a page at a time.
//
// The id of such an append is the batch's id, a plus sign and the index, except that the last one has the batch's id.

import { PAGE_ENTRIES } from "./conversation.js";
import { entryOf } from "./entries.js";
import { segment } from "./wire.js";

/** @typedef {import("./feed.js").Change} Change */
/** @typedef {Extract<Change, { type: "session_extend" }>} Batch */

/** In the id of the position after all changes of a revision. */
const LAST_NUMBER = 2 ** 32 - 1;

/**
 * The id that the server resumes after. For an id within a batch, also the batch's id and the next index to deliver.
 * @param {string} [after] @returns {{ lastId?: string, batchId?: string, firstIndex?: number }}
 */
export function resumption(after) {
  const match = /^(\d+)\.(\d+)\+(\d+)$/.exec(String(after));
  if (!match) return { lastId: after };
  const [revision, number, index] = match.slice(1).map(BigInt);
  const lastId = number ? `${revision}.${number - 1n}` : `${revision - 1n}.${LAST_NUMBER}`;
  return { lastId, batchId: `${revision}.${number}`, firstIndex: Number(index) + 1 };
}

/**
 * The appends that one page covers, then the rest of the batch. An entry that was removed since is null.
 * @param {import("./transport.js").Transport} transport @param {Batch} batch
 * @param {AsyncIterable<Change>} history The log's changes after the batch. @param {AbortSignal} signal
 * @returns {Promise<Change[]>}
 */
export async function expand(transport, batch, history, signal) {
  const { session, revision, firstIndex, nextIndex } = batch;
  let end = Math.min(nextIndex, firstIndex + PAGE_ENTRIES);
  const { json: page } = await transport.call({
    subject: `read session ${session}`,
    path: `/v1/sessions/${segment(session)}/entries`,
    query: { start_after: firstIndex ? firstIndex - 1 : undefined, limit: end - firstIndex },
    expects: ["entries", "next", "revision", "epoch"],
  }, { signal });
  if (page.next !== null) end = Math.min(end, page.entries.at(-1).index + 1);
  const intact = { start: firstIndex, end };
  if (page.epoch > revision) {
    // The log has been truncated or replaced since, so its history decides which entries are the batch's.
    for await (const change of history) {
      if (change.type === "session_trim") intact.start = Math.max(intact.start, change.firstIndex);
      if (change.type === "session_truncate") intact.end = Math.min(intact.end, change.nextIndex);
      if (change.type === "session_delete") intact.end = 0;
      if (intact.start >= intact.end || change.revision >= page.epoch) break;
    }
  }
  const rows = new Map(page.entries.map((/** @type {any} */ row) => [row.index, row]));
  /** @type {Change[]} */
  const changes = [];
  for (let index = firstIndex; index < end; index++) {
    const row = index >= intact.start && index < intact.end && rows.get(index);
    const id = index + 1 === nextIndex ? batch.id : `${batch.id}+${index}`;
    changes.push({ session, index, entry: row ? entryOf(row) : null, type: "session_append", id, revision });
  }
  return end < nextIndex ? [...changes, { ...batch, firstIndex: end }] : changes;
}
