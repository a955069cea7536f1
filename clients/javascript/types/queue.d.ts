/** @typedef {import("./transport.js").CallOptions} CallOptions */
/** @typedef {import("./wire.js").KeyValue} KeyValue */
/** @typedef {{ id?: string, delay?: number }} NewJobOptions */
/**
 * @typedef {object} WorkOptions
 * @property {number} [concurrency] 16 by default.
 * @property {number} [attempts] A job is set aside after so many failures: 5 by default.
 * @property {number} [leaseTtl] If this worker dies, others take its jobs after this time: 10 by default.
 * @property {number} [backoff] The delay of the first retry, which doubles each time: 1 by default.
 * @property {number} [grace] How long jobs may continue after `signal`: 8 by default. The rest are handed back.
 * @property {AbortSignal} [signal] Stops the worker.
 */
/** A job that was set aside. It stays until it is retried, deleted, or replaced by a new job with its id. */
export class FailedJob {
    /** @param {JobStore} store @param {string} id @param {KeyValue} entry @param {KeyValue} record */
    constructor(store: JobStore, id: string, entry: KeyValue, record: KeyValue);
    id: string;
    /** Null if the job cannot be decoded. */
    data: any;
    reason: string;
    attempts: number;
    failedAt: Date;
    /** Queues it again, with all its attempts. Returns false if it was retried, deleted or replaced meanwhile. */
    retry(): Promise<boolean>;
    /** Returns false if it was retried, deleted or replaced meanwhile. */
    delete(): Promise<boolean>;
    #private;
}
/** Jobs that workers run at least once, roughly oldest first. A job can run again after a crash. */
export class Queue {
    /** @param {import("./transport.js").Transport} transport @param {import("./client.js").Client} client @param {string} name */
    constructor(transport: import("./transport.js").Transport, client: import("./client.js").Client, name: string);
    name: string;
    /**
     * Queues a job with JSON `data`, which is due after `delay`. `id` is random by default. Returns false, and stores
     * nothing, if a job with this id is waiting, delayed or running.
     * @param {unknown} data @param {NewJobOptions & Omit<import("./transport.js").WriteOptions, "idempotencyKey">} [options]
     */
    add(data: unknown, options?: (NewJobOptions & Omit<import("./transport.js").WriteOptions, "idempotencyKey">) | undefined): Promise<boolean>;
    /**
     * Describes a job that a reply queues in the write that starts it. `id` is the reply's `name` by default, which begins
     * with that of its conversation. The job replaces another with its id.
     * @param {unknown} data @param {NewJobOptions} [options]
     */
    job(data: unknown, options?: NewJobOptions | undefined): NewJob;
    /**
     * Calls `handler` for up to `concurrency` jobs at a time, until `signal` aborts. A job is done when its handler returns
     * or throws ReplyEnded. After another error it is retried, and finally set aside; after ReplyError at once.
     * It outlasts outages, but throws if the cluster rejects its token or settings at the start.
     * @param {(job: import("./queue-runner.js").Job) => unknown} handler @param {WorkOptions} [options]
     */
    work(handler: (job: import("./queue-runner.js").Job) => unknown, options?: WorkOptions | undefined): Promise<void>;
    /**
     * Counts the jobs, with one request for each 1,000.
     * @param {CallOptions} [options]
     */
    stats(options?: import("./transport.js").CallOptions | undefined): Promise<import("./queue-store.js").QueueStats>;
    /**
     * The jobs that were set aside and whose id has this prefix.
     * @param {CallOptions} [options] @returns {AsyncGenerator<FailedJob, void>}
     */
    failed(prefix?: string, options?: import("./transport.js").CallOptions | undefined): AsyncGenerator<FailedJob, void>;
    /**
     * Deletes the jobs whose id has this prefix, which must not be empty, and returns their number. Running jobs lose their
     * leases, and it waits for their handlers to end. Throws Conflict if one still runs after `wait`, 60 by default.
     * @param {string} prefix @param {CallOptions & { wait?: number }} [options]
     */
    remove(prefix: string, options?: (import("./transport.js").CallOptions & {
        wait?: number | undefined;
    }) | undefined): Promise<number>;
    #private;
}
export type CallOptions = import("./transport.js").CallOptions;
export type KeyValue = import("./wire.js").KeyValue;
export type NewJobOptions = {
    id?: string;
    delay?: number;
};
export type WorkOptions = {
    /**
     * 16 by default.
     */
    concurrency?: number | undefined;
    /**
     * A job is set aside after so many failures: 5 by default.
     */
    attempts?: number | undefined;
    /**
     * If this worker dies, others take its jobs after this time: 10 by default.
     */
    leaseTtl?: number | undefined;
    /**
     * The delay of the first retry, which doubles each time: 1 by default.
     */
    backoff?: number | undefined;
    /**
     * How long jobs may continue after `signal`: 8 by default. The rest are handed back.
     */
    grace?: number | undefined;
    /**
     * Stops the worker.
     */
    signal?: AbortSignal | undefined;
};
import { JobStore } from "./queue-store.js";
import { NewJob } from "./queue-layout.js";
