/** @typedef {{ result: string, reason?: string, delay?: number, publicReason?: string }} JobOutcome */
/** How long the worker waits for a handler that it has interrupted. */
export const CLEANUP_SECONDS: 1;
export namespace RELEASE {
    const result: string;
}
export namespace POSTPONED {
    const result_1: string;
    export { result_1 as result };
    export const delay: number;
}
/** One attempt at a job. */
export class Job {
    /** @param {any} claimed @param {() => Lease} watch */
    constructor({ id, data, attempt, reply }: any, watch: () => Lease);
    id: string;
    data: any;
    /** 1 at first, and one more after each failure or death. An outage or a stop of the worker does not count. */
    attempt: number;
    /** @type {string | null} The id of the reply that has queued it. */
    replyId: string | null;
    /** Aborts when this attempt loses the job. Pass it to the handler's requests, and to `reply.run`. */
    get signal(): AbortSignal;
    /** Pass it as `lease` of the handler's writes. They fail once this attempt has ended or lost the job. */
    get lease(): Lease;
    #private;
}
export class Attempt {
    /**
     * @param {import("./worker.js").Context} context @param {any} claimed
     * @param {import("../base/time.js").Deadline} deadline
     */
    constructor({ transport, queue }: import("./worker.js").Context, claimed: any, deadline: import("../base/time.js").Deadline);
    claimed: any;
    deadline: import("../base/time.js").Deadline;
    subject: string;
    lease: JobLease;
    reply: any;
    /** @param {import("./worker.js").Context} context @returns {Promise<JobOutcome>} */
    run({ handler, timeout }: import("./worker.js").Context): Promise<JobOutcome>;
    /** @param {Error} [cause] With it, the attempt soon ends even if its fenced handler does not. */
    interrupt(cause?: Error | undefined): void;
    #private;
}
export type JobOutcome = {
    result: string;
    reason?: string;
    delay?: number;
    publicReason?: string;
};
import { Lease } from "../leases/lease.js";
/** Only the job's outcome ends this lease: the server would take an earlier end for a death. */
declare class JobLease extends Lease {
    get ending(): JobLease;
}
import { publicReason } from "../replies/log.js";
export {};
