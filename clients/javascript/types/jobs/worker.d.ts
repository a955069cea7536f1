export class Worker {
    /** @param {Context} context */
    constructor(context: Context);
    /** @param {AbortSignal} [signal] */
    work(signal?: AbortSignal | undefined): Promise<void>;
    #private;
}
export type JobOutcome = import("./attempt.js").JobOutcome;
export type Context = Required<Omit<import("./queue.js").WorkOptions, "signal">> & {
    handler: (job: any) => unknown;
    worker: string;
    transport: import("../core/transport.js").Transport;
    claim: import("../core/transport.js").Request;
    queue: import("./queue.js").Queue;
    closing: AbortController;
};
