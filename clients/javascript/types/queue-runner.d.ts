/** @typedef {import("./lease.js").Lease} Lease */
/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./queue-outcomes.js").JobOutcome} JobOutcome */
/** @typedef {import("./wire.js").KeyValue} KeyValue */
/**
 * @typedef {object} Context What the runners of a worker share.
 * @property {import("./queue-store.js").JobStore} store
 * @property {import("./queue-leases.js").LeasePool} leases
 * @property {import("./queue-scheduler.js").Scheduler} scheduler
 * @property {import("./queue-outcomes.js").Settings} settings
 * @property {(job: Job) => unknown} handler
 */
export const TICK_SECONDS: 0.1;
export const RETRY_SECONDS: 0.5;
/** One attempt at a job. */
export class Job {
    /**
     * @param {{ id: string, data: any, attempt: number, replyId: string | null }} facts
     * @param {Lease} lease @param {AbortSignal} signal
     */
    constructor({ id, data, attempt, replyId }: {
        id: string;
        data: any;
        attempt: number;
        replyId: string | null;
    }, lease: Lease, signal: AbortSignal);
    id: string;
    data: any;
    /** 1 at first, and one more after each failure or death. An outage or a stop of the worker does not count. */
    attempt: number;
    /** The id of the reply that has queued it, or null. */
    replyId: string | null;
    /** Aborts when this attempt loses the job. Pass it to the handler's requests, and to `reply.run`. */
    signal: AbortSignal;
    /** Pass it as `lease` of the handler's writes. They fail once this attempt has ended or lost the job. */
    get lease(): import("./lease.js").Lease;
    /** Not part of the public API. True if the program never got the lease, which can then serve another job. */
    _reclaimLease(): boolean;
    #private;
}
export class JobRunner {
    /** @param {Context} context @param {import("./queue-scheduler.js").Run} run */
    constructor(context: Context, run: import("./queue-scheduler.js").Run);
    handBack(): void;
    /** If it fails after the claim, the scheduler hands the job back. */
    run(): Promise<void>;
    #private;
}
export type Lease = import("./lease.js").Lease;
export type JobEntry = import("./queue-layout.js").JobEntry;
export type JobOutcome = import("./queue-outcomes.js").JobOutcome;
export type KeyValue = import("./wire.js").KeyValue;
/**
 * What the runners of a worker share.
 */
export type Context = {
    store: import("./queue-store.js").JobStore;
    leases: import("./queue-leases.js").LeasePool;
    scheduler: import("./queue-scheduler.js").Scheduler;
    settings: import("./queue-outcomes.js").Settings;
    handler: (job: Job) => unknown;
};
