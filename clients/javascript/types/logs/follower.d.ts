/**
 * The entries of a log, each delivered once and in order, to one loop at a time. It fails over when its node fails.
 * After a `break` or an error, the next loop resumes where the last one stopped.
 */
export class Follower {
    /** @param {import("../core/transport.js").Transport} transport @param {string} name @param {FollowOptions} options */
    constructor(transport: import("../core/transport.js").Transport, name: string, options: FollowOptions);
    /** @type {import("./summary.js").Closure | null} How the log was closed, once a loop has reached its end. */
    closed: import("./summary.js").Closure | null;
    /** @returns {AsyncGenerator<StreamEntry, void>} */
    [Symbol.asyncIterator](): AsyncGenerator<StreamEntry, void>;
    #private;
}
/**
 * `follow({ after: offset })` resumes after it.
 */
export type StreamEntry = import("./entries.js").Entry & {
    offset: string;
};
export type FollowOptions = {
    /**
     * An entry's `offset` or index, "now", or
     * a result of `read`.
     */
    after?: string | number | import("./session.js").Transcript | null | undefined;
    /**
     * Seconds to wait for the log to appear, and for a lost writer's successor.
     */
    wait?: number | undefined;
    signal?: AbortSignal | undefined;
};
export type Position = {
    offset?: string;
    start_after?: number;
    epoch?: import("../base/json.js").Integer;
};
