/** A job that was set aside. It stays until it is retried, deleted, or replaced by a new job with its id. */
export class FailedJob {
    /** @param {import("../core/transport.js").Transport} transport @param {string} queue @param {any} members */
    constructor(transport: import("../core/transport.js").Transport, queue: string, { id, data, reason, failures, deaths, time, revision }: any);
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
    /** @param {import("../core/transport.js").Transport} transport @param {string} name */
    constructor(transport: import("../core/transport.js").Transport, name: string);
    name: string;
    /**
     * Queues a job with JSON `data`, which is due after `delay`. `id` is random by default. Returns false, and stores
     * nothing, if a job with this id is waiting, delayed or running. With `replace` it takes that job's place, and starts
     * only after a running attempt has ended. So a job can schedule its own next run.
     * @param {unknown} data
     * @param {NewJobOptions & { replace?: boolean } & import("../core/transport.js").RetriedOptions} [options]
     */
    add(data: unknown, options?: (import("../replies/new-job.js").NewJobOptions & {
        replace?: boolean | undefined;
    } & import("../core/transport.js").RetriedOptions) | undefined): Promise<boolean>;
    /**
     * Describes a job that a reply queues in the write that starts it. `id` is the reply's `name` by default, which begins
     * with that of its conversation. The job replaces another with its id.
     * @param {unknown} data @param {NewJobOptions} [options]
     */
    job(data: unknown, options?: import("../replies/new-job.js").NewJobOptions | undefined): NewJob;
    /**
     * Calls `handler` for up to `concurrency` jobs at a time, until `signal` aborts. A job is done when its handler returns
     * or throws ReplyEnded. After another error it is retried, and finally set aside; after ReplyError at once.
     * It outlasts outages, but throws if the cluster rejects its token or settings at the start.
     * @param {(job: import("./attempt.js").Job) => unknown} handler @param {WorkOptions} [options]
     */
    work(handler: (job: import("./attempt.js").Job) => unknown, options?: WorkOptions | undefined): Promise<void>;
    /** @param {CallOptions} [options] @returns {Promise<QueueStats>} */
    stats(options?: import("../core/transport.js").CallOptions | undefined): Promise<QueueStats>;
    /**
     * The jobs that were set aside and whose id has this prefix.
     * @param {CallOptions} [options] @returns {AsyncGenerator<FailedJob, void>}
     */
    failed(prefix?: string, options?: import("../core/transport.js").CallOptions | undefined): AsyncGenerator<FailedJob, void>;
    /**
     * Deletes this job in any state, and returns whether it existed. It loses its lease, and its reply is stopped.
     * @param {string} id @param {CallOptions} [options]
     */
    cancel(id: string, options?: import("../core/transport.js").CallOptions | undefined): Promise<boolean>;
    /**
     * Deletes the jobs whose id has this prefix, which must not be empty, and returns their number. Running jobs lose their
     * leases, and it waits for their handlers to end. Throws Conflict if one still runs after `wait`, 60 by default.
     * @param {string} prefix @param {CallOptions & { wait?: number }} [options]
     */
    remove(prefix: string, options?: (import("../core/transport.js").CallOptions & {
        wait?: number | undefined;
    }) | undefined): Promise<number>;
    #private;
}
export type CallOptions = import("../core/transport.js").CallOptions;
export type NewJobOptions = import("../replies/new-job.js").NewJobOptions;
export type WorkOptions = {
    /**
     * 16 by default.
     */
    concurrency?: number | undefined;
    /**
     * A job is set aside after so many failures: 10 by default.
     */
    attempts?: number | undefined;
    /**
     * An attempt that takes longer fails, and its `signal` aborts. No limit by default.
     */
    timeout?: number | undefined;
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
     * Returns once no job is waiting, delayed or running.
     */
    untilEmpty?: boolean | undefined;
    /**
     * Stops the worker.
     */
    signal?: AbortSignal | undefined;
};
/**
 * `workers` counts those that hold a job. `oldestAge` is the seconds since the oldest waiting job was due.
 */
export type QueueStats = Record<"waiting" | "delayed" | "running" | "failed" | "workers", number> & {
    oldestAge: number | null;
};
import { NewJob } from "../replies/new-job.js";
