/**
 * They begin at a random one, so that clients spread.
 * @param {unknown[]} addresses @param {boolean} getToken
 */
export function nodesOf(addresses: unknown[], getToken: boolean): ClusterNode[];
/** A node that has failed gets a pause, which grows from failure to failure. */
export class ClusterNode {
    /** @param {unknown} address @param {boolean} getsToken */
    constructor(address: unknown, getsToken: boolean);
    /** When it may be asked again, by `performance.now()`. */
    readyAt: number;
    /** True once the address is known to be a client port. */
    isVerified: boolean;
    /** @type {Promise<import("./wire.js").Answer | undefined> | undefined} The verification in progress. */
    verification: Promise<import("./wire.js").Answer | undefined> | undefined;
    /** Why the address was last found to be wrong. Empty once it works. */
    problem: string;
    url: string;
    /** True if no request may be sent before verification. Under /v1/kv/x, a write would succeed on another key. */
    get needsVerification(): boolean;
    succeeded(): void;
    /**
     * Other nodes are preferred for a while. The address may work later, once a proxy has its routes.
     * @param {string} problem
     */
    wasWrong(problem: string): void;
    /** @param {number} retryAfter The seconds that the node has asked for. */
    failed(retryAfter?: number): void;
    #private;
}
