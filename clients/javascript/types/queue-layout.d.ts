/** Microseconds since 1970. Calls within one millisecond get increasing times. */
export function wallTime(delay?: number): number;
/**
 * The due time and the id in the key of a waiting job.
 * @param {string} name The key without its prefix.
 */
export function positionOf(name: string): {
    due: number;
    id: string;
};
/** @param {Partial<Progress>} progress */
export function encodeProgress(progress: Partial<Progress>): string;
/**
 * Invalid members get their defaults, so that a damaged key loses only its counts.
 * @param {string} text @returns {Progress}
 */
export function decodeProgress(text: string): Progress;
/**
 * Empty unless the text is a JSON object.
 * @param {string} text @returns {Record<string, any>}
 */
export function objectOf(text: string): Record<string, any>;
/**
 * The members of a job's record. Empty if it cannot be decoded.
 * @param {{ value: Uint8Array }} record
 */
export function membersOf({ value }: {
    value: Uint8Array;
}): Record<string, any>;
/** @param {Record<string, any>} members @returns {ReplyLink | null} */
export function replyOf({ reply }: Record<string, any>): ReplyLink | null;
/** @type {import("./arguments.js").Type} */
export const STRING: import("./arguments.js").Type;
/** The key prefixes of one queue. Workers watch `live`, which has no job's data. */
export class Layout {
    /** @param {string} name */
    constructor(name: string);
    name: string;
    root: string;
    jobs: string;
    failed: string;
    live: string;
    ready: string;
    delayed: string;
    running: string;
    workers: string;
    slots: string;
    /** @param {string} id @param {number} due @param {boolean} isDelayed */
    waitingKey(id: string, due: number, isDelayed: boolean): string;
    /**
     * Drops names that no worker has written, since a request with them could never succeed.
     * @param {{ key: string, text: string, revision: Integer }} stored @returns {JobEntry}
     */
    runningEntry({ key, text, revision }: {
        key: string;
        text: string;
        revision: Integer;
    }): JobEntry;
}
/** What `Queue.job` returns. Pass it as the option `job` of a reply's `start`. */
export class NewJob {
    /** @param {Layout} layout @param {unknown} data @param {{ id?: string, delay?: number }} options */
    constructor(layout: Layout, data: unknown, { id, delay }: {
        id?: string;
        delay?: number;
    });
    /** Not part of the public API. */
    _layout: Layout;
    /** Not part of the public API. */
    _id: string | undefined;
    /**
     * Not part of the public API.
     * @param {string} id @param {ReplyLink} [reply] @returns {({ put: string, value: string } | { delete: string })[]}
     */
    _writes(id: string, reply?: ReplyLink | undefined): ({
        put: string;
        value: string;
    } | {
        delete: string;
    })[];
    #private;
}
export type Integer = import("./wire.js").Integer;
/**
 * The value of a job's ready, delayed, running or failed key.
 */
export type Progress = {
    failures: number;
    deaths: number;
    /**
     * Of the last lease under which the job ran.
     */
    token: Integer;
    lease: string;
    worker: string;
    alone: boolean;
    /**
     * When a running job was due, or a failed one was set aside.
     */
    time: number;
    reason: string;
};
/**
 * The key that gives a job its state.
 */
export type JobEntry = {
    due: number;
    key: string;
    id: string;
    revision: Integer;
    progress: Progress;
};
/**
 * The reply that a job writes.
 */
export type ReplyLink = {
    conversation: string;
    id: string;
    framework: boolean;
};
