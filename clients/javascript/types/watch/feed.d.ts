/**
 * An ordered stream of changes, each delivered once, to one loop at a time. It fails over when its node fails.
 * After a `break`, or Unavailable, the next loop resumes where the last one stopped.
 * @template {Change} T
 */
export class Feed<T extends Change> {
    /**
     * @param {import("../core/transport.js").Transport} transport @param {object} prefixes
     * @param {FeedOptions & { expand?: boolean }} options
     */
    constructor(transport: import("../core/transport.js").Transport, prefixes: object, { fromRevision, after, expand, signal }: FeedOptions & {
        expand?: boolean;
    });
    /** Starts the feed now instead of at the first loop, so that no later change is missed. */
    start(): Promise<Feed<T>>;
    /** Closes the feed, which stops the current loop and any later one. */
    close(): void;
    /** @returns {AsyncGenerator<T, void>} */
    [Symbol.asyncIterator](): AsyncGenerator<T, void>;
    #private;
}
export type Integer = import("../base/json.js").Integer;
/**
 * A feed with `after: id` resumes after it.
 */
export type Place = {
    id: string;
    revision: Integer;
};
export type KeyChange = Place & ({
    type: "put";
} & import("../kv/keys.js").KeyValue | {
    type: "delete";
    key: string;
    expired: boolean;
});
/**
 * `entry` and `tags` are null if since removed or changed.
 */
export type Change = KeyChange | (Place & ({
    type: "session_append";
    session: string;
    index: number;
    entry: import("../logs/entries.js").Entry | null;
} | {
    type: "session_extend";
    session: string;
    firstIndex: number;
    nextIndex: number;
} | {
    type: "session_fork";
    session: string;
    forkedFrom: import("../logs/summary.js").Origin;
} | {
    type: "session_trim";
    session: string;
    firstIndex: number;
} | {
    type: "session_truncate";
    session: string;
    nextIndex: number;
} | {
    type: "session_update";
    session: string;
} | {
    type: "session_delete";
    session: string;
    expired: boolean;
} | {
    type: "heap_tags";
    heap: string;
    tags: Record<string, string> | null;
} | {
    type: "heap_write";
    heap: string;
    size: number;
} | {
    type: "heap_delete";
    heap: string;
}));
export type FeedOptions = {
    fromRevision?: Integer;
    after?: string;
    signal?: AbortSignal;
};
