/** Each TTL restarts at least once in a run: by a write, by `renewLogs`, or by `finish`. */
export class Renewals {
    /**
     * @param {import("../client/client.js").Client} client @param {string} name That of the main transcript.
     * @param {import("../leases/lease.js").Lease} lease
     * @param {{ ttl?: number, releaseOn?: AbortSignal }} options `ttl` is the one that writes set.
     */
    constructor(client: import("../client/client.js").Client, name: string, lease: import("../leases/lease.js").Lease, options: {
        ttl?: number;
        releaseOn?: AbortSignal;
    });
    /** Renews the logs that expire soon. Returns the seconds until the next renewal. */
    start(): Promise<number>;
    /** Renews all logs. Returns the seconds until the next renewal. */
    renewLogs(): Promise<number>;
    /** @param {string} name A log whose TTL has restarted. */
    restarted(name: string): void;
    /** Renews the remaining logs once, unless the lease was lost. It never rejects. */
    finish(): Promise<void>;
    #private;
}
