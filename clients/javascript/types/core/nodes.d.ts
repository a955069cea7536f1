/** @param {string} url */
export function maySendToken(url: string): boolean;
/**
 * They begin at a random one, so that clients spread.
 * @param {unknown[]} addresses @param {boolean} getToken
 */
export function nodesOf(addresses: unknown[], getToken: boolean): ClusterNode[];
/**
 * Replaces the learned addresses, which come after the given ones, and marks the departed ones.
 * @param {ClusterNode[]} nodes Changed in place. @param {import("./members.js").Members} members
 */
export function adopt(nodes: ClusterNode[], { clusterId, learned, departed }: import("./members.js").Members): void;
/**
 * The node to ask next, if any is left.
 * @param {ClusterNode[]} nodes @param {{ has(node: ClusterNode): boolean }} [excluded]
 */
export function nextOf(nodes: ClusterNode[], excluded?: {
    has(node: ClusterNode): boolean;
} | undefined): ClusterNode | undefined;
/**
 * An attempt gets one of so many shares of its call's timeout.
 * @param {ClusterNode[]} nodes
 */
export function sharesOf(nodes: ClusterNode[]): number;
/**
 * Given nodes that failed earlier may have recovered, so they are asked before the learned ones.
 * @param {ClusterNode[]} nodes
 */
export function deferLearned(nodes: ClusterNode[]): void;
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
    /** False for an address that the client was given. */
    isLearned: boolean;
    /** True for a given address whose member has left. It gets no calls until a survey finds it ready. */
    hasDeparted: boolean;
    /** @type {string | undefined} The cluster that it must lead to, if the address may belong to another by now. */
    clusterId: string | undefined;
    url: string;
    /** True if no request may be sent before verification. Under /v1/kv/x, a write would succeed on another key. */
    get needsVerification(): boolean;
    /** True if no token and no request may be sent before `checkCluster`. */
    get needsClusterCheck(): boolean;
    /**
     * Throws unless the node is of `clusterId`.
     * @param {import("./wire.js").Answer} liveness The response to `/livez`.
     */
    checkCluster({ headers }: import("./wire.js").Answer): void;
    /** A response has shown that the node is of `clusterId`. */
    confirm(): void;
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
