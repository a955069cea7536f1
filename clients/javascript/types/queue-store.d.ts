export class JobStore {
    /**
     * @param {import("./transport.js").Transport} transport @param {import("./client.js").Client} client
     * @param {import("./queue-layout.js").Layout} layout
     */
    constructor(transport: import("./transport.js").Transport, client: import("./client.js").Client, layout: import("./queue-layout.js").Layout);
    /** @param {import("./queue-layout.js").NewJob} job @param {string} id @param {import("./transport.js").WriteOptions} options */
    add(job: import("./queue-layout.js").NewJob, id: string, options: import("./transport.js").WriteOptions): Promise<boolean>;
    /**
     * Retries or deletes a failed job, if its failed key is unchanged.
     * @param {string} id @param {KeyValue} failed @param {Integer} token @param {boolean} retries
     */
    resolve(id: string, failed: KeyValue, token: Integer, retries: boolean): Promise<boolean>;
    /** @param {CallOptions} options @returns {Promise<QueueStats>} */
    stats(options: CallOptions): Promise<QueueStats>;
    /**
     * The records go first: a job without one cannot start, be requeued or be set aside.
     * @param {string} prefix @param {number} wait @param {CallOptions} options
     */
    remove(prefix: string, wait: number, options: CallOptions): Promise<number>;
    /** @param {CallOptions} options */
    running(prefix?: string, options?: CallOptions): Promise<import("./queue-layout.js").JobEntry[]>;
    /**
     * Without the waiting jobs. Its keys may be newer than its revision: the watch from there corrects that.
     * @param {CallOptions} options
     */
    readBoard(options: CallOptions): Promise<Board>;
    /** @param {Board["ready"]} window @param {CallOptions} options */
    extend(window: Board["ready"], options: CallOptions): Promise<void>;
    /**
     * Returns the running entry and the job's record, which is null if the waiting key was obsolete.
     * @param {import("./queue-scheduler.js").Run} run @param {import("./lease.js").Lease} lease
     */
    claim({ slot, entry }: import("./queue-scheduler.js").Run, lease: import("./lease.js").Lease): Promise<{
        entry: import("./queue-layout.js").JobEntry;
        record: import("./wire.js").KeyValue | null;
    } | null>;
    /** @param {JobEntry} entry @returns {Promise<JobEntry | null>} */
    markAlone(entry: JobEntry): Promise<JobEntry | null>;
    /**
     * The usual case of `settle`, which also frees the slot. Returns the revision, or 0 if it was not that case.
     * @param {JobEntry} entry @param {KeyValue} record @param {string | null} slot @param {boolean} endsLease
     * @returns {Promise<Integer>}
     */
    complete(entry: JobEntry, record: KeyValue, slot: string | null, endsLease: boolean): Promise<Integer>;
    /**
     * Stores the outcome and ends the job's lease, unless the running key has changed. A job whose record was removed is
     * dropped, and one whose record was replaced waits again.
     * @param {JobEntry} entry @param {KeyValue | null} record @param {JobOutcome} outcome @param {Test[]} tests
     */
    settle(entry: JobEntry, record: KeyValue | null, outcome: JobOutcome, tests?: Test[]): Promise<void>;
    /**
     * It reads first, since a failed transaction costs a log entry, and the board may lag.
     * @param {import("./queue-scheduler.js").Recovery | import("./queue-scheduler.js").Eviction} task
     */
    cleanUp(task: import("./queue-scheduler.js").Recovery | import("./queue-scheduler.js").Eviction): Promise<void>;
    #private;
}
export type JobEntry = import("./queue-layout.js").JobEntry;
export type JobOutcome = import("./queue-outcomes.js").JobOutcome;
export type Integer = import("./wire.js").Integer;
export type KeyValue = import("./wire.js").KeyValue;
export type Test = {
    key: string;
    exists: boolean;
} | {
    key: string;
    revision: Integer;
};
export type Step = {
    put: string;
    value: string;
} | {
    delete: string;
} | {
    get: string;
};
export type CallOptions = import("./transport.js").CallOptions;
/**
 * The jobs and workers of a queue. The counts are not a snapshot.
 */
export type QueueStats = {
    /**
     * Due, and not yet started.
     */
    waiting: number;
    /**
     * Not yet due, because of their `delay` or a backoff.
     */
    delayed: number;
    running: number;
    failed: number;
    workers: number;
    /**
     * Seconds since the oldest waiting job was due. Null if no job waits.
     */
    oldestAge: number | null;
};
import { Board } from "./queue-board.js";
