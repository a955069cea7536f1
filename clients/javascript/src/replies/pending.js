// Messages that wait for a job to pass them to the agent framework. Python stores the same layout.

import { uniqueId } from "../core/ids.js";

const POINTER_TTL = 86400;

/**
 * The TTL of the log while it holds the pointer. Nothing renews the pointer, and it must outlive the job.
 * @param {number | null} needed By its entries: 0 without any. @param {number} replyTtl
 */
export const pointerTtl = (needed, replyTtl) => needed === null ? null : Math.max(needed, replyTtl, POINTER_TTL);

/**
 * The changes that remove the pointer. Listings recognize an empty log by its state's names.
 * @param {boolean} hasEntries @param {Record<string, any>} state @param {number} replyTtl
 * @param {boolean} keepsDecisions @returns {import("../logs/entries.js").Changes}
 */
export function settling(hasEntries, state, replyTtl, keepsDecisions) {
  if (hasEntries) return { unset: ["reply", "next"], ttl: state.pending_ttl ?? null };
  const unset = ["reply", "next", "pending_ttl", "delivery", ...keepsDecisions ? [] : ["decisions"]];
  return { unset, ttl: pointerTtl(0, replyTtl) };
}

/** @param {string} reply @param {unknown} message @param {boolean} isEncrypted */
export async function partialEntry(reply, message, isEncrypted) {
  return { data: { id: await uniqueId(), reply, message, is_partial: true, ...isEncrypted && { encrypted: true } } };
}

/**
 * The reply that becomes the current one when that has ended.
 * @param {Record<string, any> | null | undefined} state @returns {string | undefined}
 */
export const waitingOf = (state) => state?.next?.after && state.next.after === state.reply ? state.next.id : undefined;

/**
 * The number of entries at the end of the log that the current reply must leave to the next.
 * @param {Record<string, any>} state @returns {number}
 */
export const waitingCount = (state) => waitingOf(state) ? state.next.count : 0;

/**
 * Only Python has the ciphers.
 * @param {string} name @param {Record<string, any> | null | undefined} marked A reply's state, or a pending entry.
 */
export function checkIsPlain(name, marked) {
  if (marked?.encrypted) throw new TypeError(`session ${name}: it is encrypted. Use Python's replies(cipher=…).`);
}
