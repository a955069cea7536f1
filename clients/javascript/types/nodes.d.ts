/**
 * They begin at a random one, so that clients spread.
 * @param {string[]} addresses @param {boolean} getToken
 */
export function nodesOf(addresses: string[], getToken: boolean): ClusterNode[];
/** A node that has failed gets a pause, which grows from failure to failure. */
export class ClusterNode {
    /** @param {string} address @param {boolean} getsToken */
    constructor(address: string, getsToken: boolean);
    /** When it may be asked again, by `performance.now()`. */
    readyAt: number;
    url: string;
    succeeded(): void;
    /** @param {number} retryAfter The seconds that the node has asked for. */
    failed(retryAfter?: number): void;
    #private;
}
