/**
 * The revision of the state from which a session or heap was read. Undefined from a server before 0.6.
 * @param {Answer} answer @returns {Integer | undefined}
 */
export function storeRevisionOf({ headers }: Answer): Integer | undefined;
/** @typedef {import("./wire.js").Answer} Answer */
/** @typedef {import("./wire.js").Integer} Integer */
/**
 * @typedef {{ lease: import("./lease.js").Lease, gaps: number }} Grant A state that has reached the lease's token
 *   includes every write of the earlier holders. `gaps` is that of `Revisions` before the lease was requested.
 */
/** What the responses to one client have shown of the cluster's history. */
export class Revisions {
    /** The attempts to write a session log that ended without a revision, such as a fork or a timeout. */
    gaps: number;
    /** @param {Integer} revision */
    saw(revision: Integer): void;
    /**
     * Call it after every attempt, also one without a response.
     * @param {import("./transport.js").Request} request @param {Answer} [answer]
     */
    note({ isWrite, path, expects }: import("./transport.js").Request, answer?: import("./wire.js").Answer | undefined): void;
    /**
     * The revision that a stale read must have reached. Undefined if it is unknown.
     * @param {Grant} grant
     */
    requiredBy({ lease, gaps }: Grant): import("./wire.js").Integer | undefined;
    #private;
}
export type Answer = import("./wire.js").Answer;
export type Integer = import("./wire.js").Integer;
/**
 * A state that has reached the lease's token
 *   includes every write of the earlier holders. `gaps` is that of `Revisions` before the lease was requested.
 */
export type Grant = {
    lease: import("./lease.js").Lease;
    gaps: number;
};
