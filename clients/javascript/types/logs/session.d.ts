/** The log of one session. */
export class Session {
    /**
     * @param {import("../core/transport.js").Transport} transport @param {string} name
     * @param {typeof import("../replies/reply.js").Replies} Replies It is passed in, because replies are built on logs.
     */
    constructor(transport: import("../core/transport.js").Transport, name: string, Replies: typeof import("../replies/reply.js").Replies);
    name: string;
    /**
     * Appends a message if the first argument is an object, or a step if it is a string. Returns the index.
     * For a step, `tags` are merged into those of the output heap. It throws Conflict unless the entry gets
     * `expectedIndex`, and `expectedHead` is the latest output heap; null: no entries.
     * @param {[code: string, outputHeap: string, options?: StepOptions]
     *   | [message: object, options?: MessageOptions]} given
     * @returns {Promise<number>}
     */
    append(...given: [code: string, outputHeap: string, options?: StepOptions | undefined] | [message: object, options?: MessageOptions | undefined]): Promise<number>;
    /**
     * Appends any JSON value as one message, and returns its index. With `ifExists`, a log that was deleted or has expired
     * throws Conflict instead of being created again.
     * @param {unknown} message @param {MessageOptions} [options] @returns {Promise<number>}
     */
    appendMessage(message: unknown, options?: MessageOptions | undefined): Promise<number>;
    /**
     * Atomically drops the entries from index `truncate` on, appends messages, changes the state and the TTL, and writes
     * keys. Creates the log if it is absent. A `ttl` of null removes it. An object without `data` in `append` is the
     * message itself. `ifExists` is short for `ifRevision: "*"`. `close` closes the log after the appends.
     * @param {WriteOptions & Guard & Changes & { append?: (NewEntry | object)[], ifExists?: boolean,
     *   close?: boolean }} options
     */
    write(options?: WriteOptions & Guard & Changes & {
        append?: (NewEntry | object)[];
        ifExists?: boolean;
        close?: boolean;
    }): Promise<import("./entries.js").Written>;
    /**
     * Atomically replaces the entries from index `start` on, by default all, with any number of messages. Keeps the state
     * and the TTL, and takes the entries and conditions of `write`.
     * @param {(NewEntry | object)[]} entries
     * @param {RetriedOptions & Guard & { start?: number, ifExists?: boolean }} options
     */
    replace(entries: (NewEntry | object)[], options?: import("../core/transport.js").RetriedOptions & import("../core/transport.js").Guard & {
        start?: number | undefined;
        ifExists?: boolean | undefined;
    }): Promise<import("./entries.js").Written>;
    /**
     * Appends the entries whose `id` the log does not have, and those without an `id`, atomically. An absent log is
     * created if `ifExists` is false, and throws NotFound if it is true. By default it throws if this object has read the
     * log or called `appendNew` on it before.
     * @param {NewEntry[]} entries
     * @param {RetriedOptions & Omit<Changes, "truncate"> & { update?: import("./conversation.js").Update,
     *   ifExists?: boolean }} options
     */
    appendNew(entries: NewEntry[], options?: import("../core/transport.js").RetriedOptions & Omit<import("./entries.js").Changes, "truncate"> & {
        update?: import("./conversation.js").Update | undefined;
        ifExists?: boolean | undefined;
    }): Promise<import("./entries.js").Written & {
        appended: number;
    }>;
    /**
     * The entries, oldest first, with the state and revision that belong to them. `last` limits it to the newest. An
     * absent log has no entries and revision 0, or is null if `emptyIfAbsent` is false.
     * @template {boolean} [Empty=true] @param {CallOptions & { last?: number, emptyIfAbsent?: Empty }} options
     * @returns {Promise<Transcript | ([Empty] extends [false] ? null : never)>}
     */
    read<Empty extends boolean = true>(options?: import("../core/transport.js").CallOptions & {
        last?: number | undefined;
        emptyIfAbsent?: Empty | undefined;
    }): Promise<Transcript | ([Empty] extends [false] ? null : never)>;
    /** For adapters: like `read`, but the client caches the entries. */
    _load(): Promise<{
        entries: import("./entries.js").Entry[];
        revision: import("../base/json.js").Integer;
        epoch: import("../base/json.js").Integer;
        nextIndex: number;
        state: Record<string, any>;
    }>;
    /**
     * Returns the reply with this id in this conversation, without a request.
     * @param {string} id @returns {import("../replies/reply.js").Reply}
     */
    reply(id: string): import("../replies/reply.js").Reply;
    /**
     * Returns the reply in progress, for a page that was reloaded, or null. One that has ended is stored first.
     * @returns {Promise<import("../replies/reply.js").Reply | null>}
     */
    currentReply(): Promise<import("../replies/reply.js").Reply | null>;
    /**
     * Not part of the public API.
     * @param {string} name @returns {Session}
     */
    _sibling(name: string): Session;
    /**
     * Not part of the public API. Does nothing at another revision. Returns the log as it is afterwards, and the token of
     * the lease with its name: null if that is not held, undefined if the node has not said.
     * @param {string} reason @param {Integer | "*"} revision
     */
    _stopAt(reason: string, revision: Integer | "*"): Promise<{
        info: any;
        leaseToken: any;
    }>;
    /**
     * Not part of the public API. Throws what the write would, and changes nothing. Returns the log as it is, and the
     * cluster's --max-session-size.
     * @param {import("./entries.js").EncodedEntry[]} entries @param {CallOptions & Changes} changes
     * @returns {Promise<{ info: SessionInfo | null, limit: number | null }>}
     */
    _dryRun(entries: import("./entries.js").EncodedEntry[], changes: CallOptions & Changes): Promise<{
        info: SessionInfo | null;
        limit: number | null;
    }>;
    /**
     * The stored entries, and then new ones as they are written. A loop ends only when the log is complete. Otherwise it
     * throws Stopped or WriterLost after the last entry, or LogReset, LogTrimmed or NotFound.
     * @param {import("./follower.js").FollowOptions} options
     */
    follow(options?: import("./follower.js").FollowOptions): Follower;
    /**
     * Runs `body` as the log's only writer, under a lease with the log's name, and returns its result. The log is closed
     * when `body` returns. If it throws, the log stays open and followers get WriterLost.
     * @template T @param {(writer: import("./writer.js").Writer) => T | Promise<T>} body
     * @param {import("./writer.js").WriterOptions} options @returns {Promise<T>}
     */
    writer<T>(body: (writer: import("./writer.js").Writer) => T | Promise<T>, options?: import("./writer.js").WriterOptions): Promise<T>;
    /**
     * Closes the log as incomplete: its writer and followers get Stopped. A closed log stays as it is. Returns false if
     * there is no log.
     * @param {string | null} [reason] @param {WriteOptions} options
     */
    stop(reason?: string | null | undefined, options?: WriteOptions): Promise<boolean>;
    /**
     * Closes the log as complete, or stops it if it has a writer. Returns false if there is no log.
     * @param {string | null} [reason] @param {WriteOptions} options
     */
    close(reason?: string | null | undefined, options?: WriteOptions): Promise<boolean>;
    /**
     * Removes and returns the newest entry, or null. Concurrent calls get different entries.
     * @param {RetriedOptions & Guard} options
     */
    pop(options?: RetriedOptions & Guard): Promise<import("./entries.js").Entry | null>;
    /**
     * Restarts the TTL and keeps the revision. Returns false if there is no log.
     * @param {WriteOptions} options
     */
    renew(options?: WriteOptions): Promise<boolean>;
    /** @param {CallOptions & { startAfter?: number, newestFirst?: boolean, contains?: string }} options */
    entries(options?: import("../core/transport.js").CallOptions & {
        startAfter?: number | undefined;
        newestFirst?: boolean | undefined;
        contains?: string | undefined;
    }): AsyncGenerator<import("./entries.js").Entry, void, any>;
    /**
     * Returns the newest entry, or null if there are no entries.
     * @param {CallOptions} [options]
     */
    latest(options?: import("../core/transport.js").CallOptions | undefined): Promise<import("./entries.js").Entry | null>;
    /**
     * Returns the log's metadata and state, or null if the log does not exist.
     * @param {CallOptions} [options]
     */
    info(options?: import("../core/transport.js").CallOptions | undefined): Promise<import("./summary.js").SessionInfo | null>;
    /**
     * Copies the log, up to the entry `through`.
     * @param {string} to @param {WriteOptions & { through?: number }} options
     */
    fork(to: string, options?: WriteOptions & {
        through?: number;
    }): Promise<Session>;
    /**
     * Removes the entries with an index below `before`, and returns their number.
     * @param {number} before @param {WriteOptions} [options] @returns {Promise<number>}
     */
    trim(before: number, options?: import("../core/transport.js").WriteOptions | undefined): Promise<number>;
    /**
     * Deletes the log with its replies, and returns whether it existed.
     * @param {WriteOptions & Guard} [options]
     */
    delete(options?: (import("../core/transport.js").CallOptions & {
        lease?: string | import("../core/transport.js").Claim | undefined;
        idempotencyKey?: string | undefined;
    } & import("../core/transport.js").Guard) | undefined): Promise<boolean>;
    /**
     * Not part of the public API.
     * @param {WriteOptions & Guard} options @param {boolean} [attached] True for an application's own deletion.
     */
    _delete(options: WriteOptions & Guard, attached?: boolean | undefined): Promise<boolean>;
    /**
     * Not part of the public API.
     * @param {import("./entries.js").EncodedEntry[]} entries @param {WriteOptions & Guard & Changes} options
     * @param {object} [more] Further members of the body.
     */
    _writeEncoded(entries: import("./entries.js").EncodedEntry[], options: WriteOptions & Guard & Changes, more?: object | undefined): Promise<import("./entries.js").Written>;
    #private;
}
export type Changes = import("./entries.js").Changes;
export type Entry = import("./entries.js").Entry;
export type NewEntry = import("./entries.js").NewEntry;
export type SessionInfo = import("./summary.js").SessionInfo;
export type CallOptions = import("../core/transport.js").CallOptions;
export type Guard = import("../core/transport.js").Guard;
export type RetriedOptions = import("../core/transport.js").RetriedOptions;
export type WriteOptions = import("../core/transport.js").WriteOptions;
export type Integer = import("../base/json.js").Integer;
export type StepOptions = WriteOptions & {
    inputHeap?: string | null;
    outputFs?: string;
    meta?: Record<string, unknown>;
    tags?: Record<string, string>;
    expectedHead?: string | null;
    expectedIndex?: number;
};
export type MessageOptions = WriteOptions & Guard & Changes & {
    id?: string;
    ifExists?: boolean;
    close?: boolean;
};
/**
 * A feed
 *   from `storeRevision` plus one has every later change.
 */
export type Transcript = import("./conversation.js").Head & {
    entries: Entry[];
    storeRevision: Integer | null;
};
import { Follower } from "./follower.js";
