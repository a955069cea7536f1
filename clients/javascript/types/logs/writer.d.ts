/**
 * @template T @param {import("../core/transport.js").Transport} transport @param {import("./session.js").Session} log
 * @param {(writer: Writer) => T | Promise<T>} body @param {WriterOptions} options @returns {Promise<T>}
 */
export function runWriter<T>(transport: import("../core/transport.js").Transport, log: import("./session.js").Session, body: (writer: Writer) => T | Promise<T>, options: WriterOptions): Promise<T>;
/** Appends messages in batches: in order, exactly once, one request at a time. After a failure every call throws it. */
export class Writer {
    /**
     * @param {Binding} binding @param {number} interval @param {number} idleSeconds The longest time between two writes.
     * @param {AbortController} failure
     */
    constructor(binding: Binding, interval: number, idleSeconds: number, failure: AbortController);
    /**
     * @type {import("../leases/lease.js").Lease} Pass it as `lease` to fence other writes. A Stop does not release it.
     */
    lease: import("../leases/lease.js").Lease;
    /** The index that the next message gets. A successor starts with the number of its predecessors' messages. */
    nextIndex: number;
    /** Aborts with the error once the writer has failed, for example with Stopped. Pass it to the model's request. */
    get signal(): AbortSignal;
    /**
     * Queues any JSON value as one message. Waits only while the backlog exceeds 1 MiB.
     * @param {unknown} data
     */
    write(data: unknown): Promise<void>;
    /**
     * Not part of the public API.
     * @param {import("./entries.js").EncodedEntry} entry
     */
    _add(entry: import("./entries.js").EncodedEntry): Promise<void>;
    /** Sends the backlog now, and waits until it is durable. */
    flush(): Promise<void>;
    /**
     * Drops the entries from this index on. Followers get LogReset.
     * @param {number} index
     */
    truncate(index?: number): Promise<void>;
    /**
     * Sends the backlog, marks the log as complete and releases the lease. Call it only to give a reason or to end early.
     * @param {string | null} [reason]
     */
    close(reason?: string | null | undefined): Promise<void>;
    /**
     * Not part of the public API. Sets names in the log's state.
     * @param {Record<string, unknown>} state
     */
    _set(state: Record<string, unknown>): Promise<void>;
    /** Not part of the public API. */
    _renewNow(): void;
    /** Not part of the public API. */
    get _revision(): import("../base/json.js").Integer;
    #private;
}
export type WriterOptions = {
    /**
     * The log's TTL, or null for none. By default, a new log gets 3600, and an existing
     * one keeps its own.
     */
    ttl?: number | null | undefined;
    /**
     * Readers learn of the writer's death after about this time: 10 by default.
     */
    leaseTtl?: number | undefined;
    /**
     * Continues a log whose writer was lost.
     */
    takeOver?: boolean | undefined;
    /**
     * Throws NotFound, which is also a SessionChanged, instead of creating the log.
     */
    ifExists?: boolean | undefined;
    /**
     * Seconds to wait for another writer's lease.
     */
    wait?: number | undefined;
    /**
     * The time between batches that are neither full nor flushed: 0.05 by default.
     */
    interval?: number | undefined;
    /**
     * Releases the lease, and leaves the log open.
     */
    signal?: AbortSignal | undefined;
};
import { Binding } from "./binding.js";
