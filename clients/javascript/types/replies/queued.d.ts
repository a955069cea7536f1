/** If `fail` or `cancel` is lost, the readers fail the reply after its timeout. */
export class QueuedReply {
    /**
     * @param {import("../core/transport.js").Transport} transport @param {string} queue
     * @param {{ id: string, reply: { conversation: string, id: string, framework: boolean } }} job
     *   From a response of the queue's routes.
     */
    constructor(transport: import("../core/transport.js").Transport, queue: string, job: {
        id: string;
        reply: {
            conversation: string;
            id: string;
            framework: boolean;
        };
    });
    /**
     * Precedes each attempt at a job that an operator has retried. Throws ReplyEnded if its question needs no answer any
     * more, and ReplyError if it must not get one.
     * @param {import("../leases/lease.js").Lease} lease
     */
    reopen(lease: import("../leases/lease.js").Lease): Promise<void>;
    /** Tells the readers that the job will run again. */
    retrying(): Promise<void>;
    /**
     * Follows the setting aside of the job.
     * @param {string} publicReason
     */
    fail(publicReason: string): Promise<void>;
    /** Follows the cancellation of the job. */
    cancel(): Promise<void>;
    #private;
}
