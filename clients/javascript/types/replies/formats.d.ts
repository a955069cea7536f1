/** @typedef {import("./log.js").Outcome} Outcome */
/** @typedef {import("../logs/follower.js").StreamEntry} StreamEntry */
export const KEEPALIVE: ": keepalive\n\n";
export class EventSourceFormat {
    opening: string;
    start(): string;
    /** @param {StreamEntry} entry */
    entry({ data, offset }: StreamEntry): string;
    reset(): string;
    /** @param {boolean} isRetrying */
    retrying(isRetrying: boolean): string;
    /**
     * Without the event `end`, the browser reconnects.
     * @param {Outcome} outcome
     */
    end(outcome: Outcome): string;
}
/**
 * The UI message stream of Vercel's AI SDK. The Python client sends the same chunks.
 * A reply has no step markers, since `reset-step` removes only the parts after the last one.
 */
export class AISDKFormat {
    /** @param {string} replyId */
    constructor(replyId: string);
    opening: string;
    /** Empties the page's message of this id. Its status stays `open` wherever the response is cut. */
    start(): string;
    /** @param {StreamEntry} entry */
    entry({ data }: StreamEntry): string;
    reset(): string;
    /** @param {boolean} retrying */
    retrying(retrying: boolean): string;
    /**
     * The SDK ignores `abort` and reads nothing after `error`, so the status precedes them as metadata.
     * @param {Outcome} outcome
     */
    end({ status, reason }: Outcome): string;
    #private;
}
export type Outcome = import("./log.js").Outcome;
export type StreamEntry = import("../logs/follower.js").StreamEntry;
