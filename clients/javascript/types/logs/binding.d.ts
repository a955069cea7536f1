/** Takes one call at a time, and none after a failure whose outcome is unknown. */
export class Binding {
    /**
     * @param {import("../core/transport.js").Transport} transport @param {import("./session.js").Session} log
     * @param {import("../leases/lease.js").Lease} lease @param {AbortSignal} signal
     */
    constructor(transport: import("../core/transport.js").Transport, log: import("./session.js").Session, lease: import("../leases/lease.js").Lease, signal: AbortSignal);
    /** @type {{ revision: Integer, epoch: Integer, nextIndex: number }} */
    head: {
        revision: Integer;
        epoch: Integer;
        nextIndex: number;
    };
    lease: import("../leases/lease.js").Lease;
    subject: string;
    /**
     * Returns the log's TTL. Without `ttl`, a new log gets the default, and an existing one keeps its own.
     * @param {number | null | undefined} ttl @param {boolean} takeOver @param {boolean} ifExists
     */
    bind(ttl: number | null | undefined, takeOver: boolean, ifExists: boolean): Promise<number | null | undefined>;
    /**
     * Sends no idempotency key, since many writers would fill the cluster's table of them. `If-Match` admits one attempt.
     * @param {EncodedEntry[]} entries
     */
    append(entries: EncodedEntry[]): Promise<void>;
    /** Restarts the log's TTL, and throws if it was stopped. It changes nothing, so an unknown outcome is harmless. */
    renew(): Promise<void>;
    /** @param {number} index */
    truncate(index: number): Promise<void>;
    /** @param {Record<string, unknown>} state */
    set(state: Record<string, unknown>): Promise<void>;
    /** @param {EncodedEntry[]} entries @param {string} [reason] */
    close(entries: EncodedEntry[], reason?: string | undefined): Promise<void>;
    #private;
}
export type EncodedEntry = import("./entries.js").EncodedEntry;
export type Request = import("../core/transport.js").Request;
export type Integer = import("../base/json.js").Integer;
export type Sender = (request: Request) => Promise<import("../core/wire.js").Answer>;
