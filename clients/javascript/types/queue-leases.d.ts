/** @typedef {import("./lease.js").Lease} Lease */
export class LeasePool {
    /** @param {import("./transport.js").Transport} transport @param {string} prefix @param {number} ttl */
    constructor(transport: import("./transport.js").Transport, prefix: string, ttl: number);
    get hasSpare(): boolean;
    /** Each lease has a new name, so one whose grant was not received only expires. */
    acquire(): Promise<import("./lease.js").Lease>;
    /**
     * A lease with a higher fencing token.
     * @param {import("./wire.js").Integer} afterToken
     */
    take(afterToken: import("./wire.js").Integer): Promise<import("./lease.js").Lease>;
    /** @param {Lease} lease */
    giveBack(lease: Lease): void;
    /**
     * Stops renewing it.
     * @param {Lease} lease
     */
    drop(lease: Lease): void;
    /** @param {boolean} releases A lease that is not released expires. */
    close(releases: boolean): Promise<void>;
    #private;
}
export type Lease = import("./lease.js").Lease;
