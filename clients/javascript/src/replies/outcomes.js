// What a reply's log says about its status and its message.

import { ReplyEnded } from "../base/errors.js";

/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("./log.js").ReplyStatus} ReplyStatus */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */

export const MESSAGE_ID = "message";
const MAX_REASON_BYTES = 512;

/** @param {SessionInfo} info */
export const isUnattended = (info) => !info.closed && (!info.writer || info.writer.lost);

/** @param {SessionInfo | null} info */
export const isRetrying = (info) => Boolean(info?.state?.retrying && (isUnattended(info) || !info.nextIndex));

/** @param {SessionInfo} info @returns {number} */
export const timeoutOf = (info) => info.state?.timeout ?? Infinity;

/** @param {ReplyStatus} status @param {string | null} [reason] */
export function closeReason(status, reason) {
  const bytes = new Uint8Array(MAX_REASON_BYTES);
  const { written } = new TextEncoder().encodeInto(reason ? `${status}: ${reason}` : status, bytes);
  return new TextDecoder().decode(bytes.subarray(0, written));
}

/** @param {SessionInfo | null} info @returns {Outcome} */
export function outcomeOf(info) {
  if (!info?.closed) return { status: info ? "open" : "gone", reason: null };
  const { stopped, reason } = info.closed;
  if (!stopped && info.state?.rejected) return { status: "failed", reason: info.state.rejected };
  if (!stopped) return { status: "complete", reason: info.state?.reason ?? null };
  const [, status, detail] = /^(stopped|superseded|failed)(?:: (.*))?$/s.exec(reason ?? "") ?? [];
  return status
    ? { status: /** @type {ReplyStatus} */ (status), reason: detail || null }
    : { status: "stopped", reason };
}

/** @param {import("../logs/entries.js").Entry[]} entries */
export function textOf(entries) {
  return entries.map(({ id, data }) => id === undefined && typeof data === "string" ? data : "").join("");
}

/** @param {Outcome} outcome @param {import("../logs/entries.js").Entry[]} entries */
export function messageOf(outcome, entries) {
  const message = { role: "assistant", content: textOf(entries) };
  if (outcome.status !== "complete") return { ...message, ...outcome };
  return entries.at(-1)?.id === MESSAGE_ID ? entries.at(-1)?.data : message;
}

/** @param {string} name @param {Outcome} outcome @param {unknown} [cause] */
export function endedError(name, { status, reason }, cause) {
  const detail = reason ? ` (${reason})` : "";
  const gone = "it was deleted or has expired, or start() was never called";
  const problem = {
    complete: "it is complete",
    stopped: `it was stopped${detail}`,
    superseded: "a newer reply has superseded it",
    failed: `it has failed${detail}`,
    open: gone,
    gone,
  }[status];
  const error = new ReplyEnded(`reply ${name}: ${problem}. Do not retry the job.`, { cause });
  return Object.assign(error, { status: status === "open" ? "gone" : status, reason });
}
