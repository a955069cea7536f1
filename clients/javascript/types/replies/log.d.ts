/**
 * The text of an arbitrary error may quote a prompt or a key.
 * @param {unknown} error
 */
export function publicReason(error: unknown): string;
/** @typedef {"open" | "complete" | "stopped" | "superseded" | "failed" | "gone"} ReplyStatus */
/** @typedef {{ status: ReplyStatus, reason: string | null }} Outcome */
/** @typedef {import("../logs/entries.js").EncodedEntry} EncodedEntry */
/** @typedef {import("../logs/session.js").Session} Session */
/** @typedef {import("../logs/summary.js").SessionInfo} SessionInfo */
/** @typedef {import("../logs/session.js").Transcript} Transcript */
/** @typedef {import("../base/json.js").Integer} Integer */
export const OVERDUE: "no job has worked on it";
export class ReplyLog {
    /**
     * @param {import("../core/transport.js").Transport} transport
     * @param {Session} chat Holds the pointer. It is the log named `conversation`, unless a framework owns that.
     * @param {string} conversation @param {string} id @param {number} [adapterTtl]
     */
    constructor(transport: import("../core/transport.js").Transport, chat: Session, conversation: string, id: string, adapterTtl?: number | undefined);
    conversation: string;
    adapterTtl: number | undefined;
    chat: import("../logs/session.js").Session;
    id: string;
    /** @type {Session} */
    log: Session;
    /** @type {boolean} */
    storesMessage: boolean;
    /** @param {string} id @returns {ReplyLog} */
    sibling(id: string): ReplyLog;
    /**
     * Stops an open reply, if its log is at `revision`, and settles it.
     * @param {ReplyStatus} status @param {string | null} [reason] @param {Integer} [revision]
     */
    end(status: ReplyStatus, reason?: string | null | undefined, revision?: import("../base/json.js").Integer | undefined): Promise<Outcome>;
    /**
     * Settles a reply that has ended, and fails one that has had no job for too long.
     * @param {SessionInfo | null} info @param {number} waited How long the caller has seen it without a job.
     * @returns {Promise<Outcome>}
     */
    review(info: SessionInfo | null, waited?: number): Promise<Outcome>;
    /** The reply for which this one waits. */
    predecessor(): Promise<ReplyLog | null>;
    /**
     * Whether its job is waiting, delayed or running. A token that cannot tell leaves the decision to others.
     * @param {SessionInfo} info
     */
    hasQueuedJob(info: SessionInfo): Promise<boolean>;
    /**
     * Once the log is closed or gone: fences its job, stores the message, and removes the pointer.
     * @param {SessionInfo | null} seen @returns {Promise<Outcome>}
     */
    settle(seen: SessionInfo | null): Promise<Outcome>;
    /** Whether it is the current reply, or waits for that. */
    isStarted(): Promise<boolean>;
    /** @param {Record<string, any>} state */
    isNamedIn(state: Record<string, any>): boolean;
    /** @param {Outcome} outcome @returns {Promise<EncodedEntry | null>} */
    message(outcome: Outcome): Promise<EncodedEntry | null>;
    head(): Promise<import("../logs/session.js").Transcript>;
    #private;
}
export function pointerOf(state: Record<string, any> | null | undefined): string | undefined;
export type ReplyStatus = "open" | "complete" | "stopped" | "superseded" | "failed" | "gone";
export type Outcome = {
    status: ReplyStatus;
    reason: string | null;
};
export type EncodedEntry = import("../logs/entries.js").EncodedEntry;
export type Session = import("../logs/session.js").Session;
export type SessionInfo = import("../logs/summary.js").SessionInfo;
export type Transcript = import("../logs/session.js").Transcript;
export type Integer = import("../base/json.js").Integer;
