/** @typedef {import("./log.js").ReplyLog} ReplyLog */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */
/** @typedef {import("../logs/session.js").Transcript} Transcript */
/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {import("../logs/conversation.js").Head} Head */
/** @typedef {import("./reply.js").Question} Question */
/** @typedef {import("../core/transport.js").Claim} Claim */
/**
 * @typedef {{ chat: Head, write: Question, previous?: ReplyLog, mustWait?: boolean, rejection?: unknown }} Plan
 *   A start's write to `chat`, the reply that it supersedes, and the error of its dry run.
 */
/** The least TTL of an open reply's log if it has a job, which may wait behind a backlog. */
export const QUEUED_TTL: 86400;
export class Start {
    /** @param {ReplyLog} reply */
    constructor(reply: ReplyLog);
    /**
     * @param {Question} question @param {Record<string, unknown>} state @param {number} ttl
     * @param {Integer | "*" | undefined} guard @param {import("./new-job.js").NewJob | null} [job]
     */
    run(question: Question, state: Record<string, unknown>, ttl: number, guard: Integer | "*" | undefined, job?: import("./new-job.js").NewJob | null | undefined): Promise<void>;
    #private;
}
export type ReplyLog = import("./log.js").ReplyLog;
export type SessionInfo = import("../logs/summary.js").SessionInfo;
export type Transcript = import("../logs/session.js").Transcript;
export type Integer = import("../base/json.js").Integer;
export type Head = import("../logs/conversation.js").Head;
export type Question = import("./reply.js").Question;
export type Claim = import("../core/transport.js").Claim;
/**
 * A start's write to `chat`, the reply that it supersedes, and the error of its dry run.
 */
export type Plan = {
    chat: Head;
    write: Question;
    previous?: ReplyLog;
    mustWait?: boolean;
    rejection?: unknown;
};
