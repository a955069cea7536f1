/** @param {ReplyStatus} status @param {string | null} [reason] */
export function closeReason(status: ReplyStatus, reason?: string | null | undefined): string;
/** @param {SessionInfo | null} info @returns {Outcome} */
export function outcomeOf(info: SessionInfo | null): Outcome;
/** @param {import("../logs/entries.js").Entry[]} entries */
export function textOf(entries: import("../logs/entries.js").Entry[]): string;
/** @param {Outcome} outcome @param {import("../logs/entries.js").Entry[]} entries */
export function messageOf(outcome: Outcome, entries: import("../logs/entries.js").Entry[]): any;
/** @param {string} name @param {Outcome} outcome @param {unknown} [cause] */
export function endedError(name: string, { status, reason }: Outcome, cause?: unknown): ReplyEnded & {
    status: "failed" | "stopped" | "complete" | "gone" | "superseded";
    reason: string | null;
};
/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("./log.js").ReplyStatus} ReplyStatus */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */
export const MESSAGE_ID: "message";
export function isUnattended(info: SessionInfo): boolean;
export function isRetrying(info: SessionInfo | null): boolean;
export function timeoutOf(info: SessionInfo): number;
export type Outcome = import("./log.js").Outcome;
export type ReplyStatus = import("./log.js").ReplyStatus;
export type SessionInfo = import("../logs/summary.js").SessionInfo;
import { ReplyEnded } from "../base/errors.js";
