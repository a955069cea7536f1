export class Worker {
    /** @param {Context} context */
    constructor(context: Context);
    /** @param {AbortSignal} [signal] */
    work(signal?: AbortSignal | undefined): Promise<void>;
    #private;
}
export type JobOutcome = import("./queue-attempt.js").JobOutcome;
export type Context = Required<Omit<import("./queue.js").WorkOptions, "signal">> & {
    handler: (job: any) => unknown;
    worker: string;
    transport: import("./transport.js").Transport;
    claim: import("./transport.js").Request;
    queue: import("./queue.js").Queue;
    closing: AbortController;
};
