export class Worker {
    /**
     * @param {import("./transport.js").Transport} transport @param {import("./client.js").Client} client
     * @param {import("./queue-layout.js").Layout} layout @param {string} name
     * @param {Omit<import("./queue-runner.js").Context, "leases" | "scheduler">} parts
     */
    constructor(transport: import("./transport.js").Transport, client: import("./client.js").Client, layout: import("./queue-layout.js").Layout, name: string, parts: Omit<import("./queue-runner.js").Context, "leases" | "scheduler">);
    /** @param {AbortSignal} [signal] */
    work(signal?: AbortSignal | undefined): Promise<void>;
    #private;
}
