/** @param {any} members @returns {Entry} */
export function entryOf(members: any): Entry;
/** @typedef {import("./transport.js").CallOptions} CallOptions */
/** @typedef {import("./transport.js").WriteOptions} WriteOptions */
/** @typedef {{ session: string, through: number }} Origin The step from which a log was forked. */
/**
 * @typedef {{ index: number, code: string, inputHeap: string | null, outputHeap: string, outputFs: string | null,
 *   timestamp: Date, meta: Record<string, unknown> | null }} Entry
 */
/** The log of one session. It exists as long as it has entries. */
export class Session {
    /** @param {import("./transport.js").Transport} transport @param {string} name */
    constructor(transport: import("./transport.js").Transport, name: string);
    name: string;
    /**
     * Returns the index. `tags` are merged into those of the output heap. Throws Conflict unless the entry gets
     * `expectedIndex`, and `expectedHead` is the latest output heap; null: no entries.
     * @param {string} code @param {string} outputHeap
     * @param {WriteOptions & { inputHeap?: string | null, outputFs?: string, meta?: Record<string, unknown>,
     *   tags?: Record<string, string>, expectedHead?: string | null, expectedIndex?: number }} options
     * @returns {Promise<number>}
     */
    append(code: string, outputHeap: string, options?: import("./transport.js").CallOptions & {
        lease?: string | import("./transport.js").Claim | undefined;
        idempotencyKey?: string | undefined;
    } & {
        inputHeap?: string | null | undefined;
        outputFs?: string | undefined;
        meta?: Record<string, unknown> | undefined;
        tags?: Record<string, string> | undefined;
        expectedHead?: string | null | undefined;
        expectedIndex?: number | undefined;
    }): Promise<number>;
    /** @param {CallOptions & { startAfter?: number, newestFirst?: boolean, contains?: string }} options */
    entries(options?: import("./transport.js").CallOptions & {
        startAfter?: number | undefined;
        newestFirst?: boolean | undefined;
        contains?: string | undefined;
    }): AsyncGenerator<Entry, void, any>;
    /**
     * Null if there are no entries.
     * @param {CallOptions} [options]
     */
    latest(options?: import("./transport.js").CallOptions | undefined): Promise<Entry | null>;
    /**
     * @param {CallOptions} [options]
     * @returns {Promise<{ firstIndex: number, nextIndex: number, forkedFrom: Origin | null } | null>}
     */
    info(options?: import("./transport.js").CallOptions | undefined): Promise<{
        firstIndex: number;
        nextIndex: number;
        forkedFrom: Origin | null;
    } | null>;
    /**
     * Copies the log, up to the entry `through`.
     * @param {string} to @param {WriteOptions & { through?: number }} options
     */
    fork(to: string, options?: WriteOptions & {
        through?: number;
    }): Promise<Session>;
    /**
     * Removes the entries with a lower index, and returns how many.
     * @param {number} before @param {WriteOptions} [options] @returns {Promise<number>}
     */
    trim(before: number, options?: import("./transport.js").WriteOptions | undefined): Promise<number>;
    /**
     * Returns whether there were entries.
     * @param {WriteOptions} [options]
     */
    delete(options?: import("./transport.js").WriteOptions | undefined): Promise<boolean>;
    #private;
}
export type CallOptions = import("./transport.js").CallOptions;
export type WriteOptions = import("./transport.js").WriteOptions;
/**
 * The step from which a log was forked.
 */
export type Origin = {
    session: string;
    through: number;
};
export type Entry = {
    index: number;
    code: string;
    inputHeap: string | null;
    outputHeap: string;
    outputFs: string | null;
    timestamp: Date;
    meta: Record<string, unknown> | null;
};
