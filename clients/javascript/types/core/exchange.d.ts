/**
 * Whether another attempt may succeed. Gateways have statuses of their own, such as Cloudflare's 520 to 530.
 * @param {Answer} answer
 */
export function isRetried(answer: Answer): boolean;
export class Exchange {
    /**
     * @param {import("./nodes.js").ClusterNode} node @param {Credentials} credentials
     * @param {import("../http/pool.js").Slot} slot @param {AbortSignal} [signal]
     * @param {import("./discovery.js").Discovery} [discovery]
     */
    constructor(node: import("./nodes.js").ClusterNode, credentials: Credentials, slot: import("../http/pool.js").Slot, signal?: AbortSignal | undefined, discovery?: import("./discovery.js").Discovery | undefined);
    /** Whether the request may have reached the node. */
    wasSent: boolean;
    /** Whether raftd has rejected it. */
    wasRejected: boolean;
    /** The time until the last progress of an upload. */
    movingSeconds: number;
    /** The time that did not count because the event loop was blocked. */
    get blockedSeconds(): number;
    /**
     * Returns raftd's response, one that asks for a retry, or the reason why there is neither.
     * Throws only what is the caller's fault: a bad token, header or source.
     * @param {Request} request @param {number} seconds Not counting pauses of the event loop.
     * @param {number} longestSeconds Counting them. @returns {Promise<Answer | NoAnswer | Misdirected>}
     */
    run(request: Request, seconds: number, longestSeconds: number): Promise<Answer | NoAnswer | Misdirected>;
    #private;
}
export type Request = import("./transport.js").Request;
export type Credentials = {
    token?: import("./transport.js").ClientOptions["token"];
    authority?: string;
};
export type Observer = {
    onProgress(): void;
    slot: import("../http/pool.js").Slot;
};
/**
 * A body that each attempt reads again, such as the upload of a heap.
 */
export type StreamedBody = {
    whole: Uint8Array | Blob;
    pieces(observer: Observer): AsyncIterable<Uint8Array>;
    failure: unknown;
    finishReference(observer: Observer): Promise<void>;
    isWaitingForSource: boolean;
    wasSentWhole: boolean;
};
import { Answer } from "./wire.js";
import { NoAnswer } from "../base/time.js";
import { Misdirected } from "./addresses.js";
