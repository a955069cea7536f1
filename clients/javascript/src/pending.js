// Messages that wait for a job to pass them to the agent framework. The layout is that of Python's `_pending.py`.

import { uniqueId } from "./runtime.js";

const POINTER_TTL = 86400;

/**
 * The TTL of the log while it holds the pointer. Nothing renews the pointer, and it must outlive the job.
 * @param {number | null} needed By its entries: 0 without any. @param {number} replyTtl
 */
export const pointerTtl = (needed, replyTtl) => needed === null ? null : Math.max(needed, replyTtl, POINTER_TTL);

/**
 * The changes that remove the pointer. Release 0.7 recognizes an empty log only without state.
 * @param {boolean} hasEntries @param {Record<string, any>} state @param {number} replyTtl
 * @returns {import("./entries.js").Changes}
 */
export function settling(hasEntries, state, replyTtl) {
  if (hasEntries) return { unset: ["reply"], ttl: state.pending_ttl ?? null };
  return { unset: ["reply", "pending_ttl", "delivery", "decisions"], ttl: pointerTtl(0, replyTtl) };
}

/** @param {string} reply @param {unknown} message */
export async function partialEntry(reply, message) {
  return { data: { id: await uniqueId(), reply, message, is_partial: true } };
}
