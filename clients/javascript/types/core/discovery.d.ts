/** Only responses start a fetch, so an idle client has no timer. */
export class Discovery {
    /** @param {ClusterNode[]} nodes Changed in place. @param {import("./exchange.js").Credentials} credentials */
    constructor(nodes: ClusterNode[], credentials: import("./exchange.js").Credentials);
    /**
     * @param {ClusterNode} node @param {Answer} answer @param {Authorization} authorization
     * @returns {Promise<void> | undefined} The fetch that it has started, which never rejects.
     */
    responded(node: ClusterNode, { status, headers }: Answer, authorization: Authorization): Promise<void> | undefined;
    /**
     * A stream from this node has received something.
     * @param {ClusterNode} node @param {Authorization} authorization
     */
    streamed(node: ClusterNode, authorization: Authorization): Promise<void> | undefined;
    #private;
}
export type ClusterNode = import("./nodes.js").ClusterNode;
/**
 * That of the request that causes a fetch.
 */
export type Authorization = Record<string, string>;
import { Answer } from "./wire.js";
