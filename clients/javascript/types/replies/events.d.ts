/** One response. */
export class ReplyEvents {
    /** @param {import("./log.js").ReplyLog} reply @param {string | null} after @param {AbortSignal} [signal] */
    constructor(reply: import("./log.js").ReplyLog, after: string | null, signal?: AbortSignal | undefined);
    /** @param {number} duration @param {Format} format @returns {AsyncGenerator<string, void>} */
    events(duration: number, format: Format): AsyncGenerator<string, void>;
    #private;
}
export type Outcome = import("./log.js").Outcome;
export type Format = import("./formats.js").EventSourceFormat | import("./formats.js").AISDKFormat;
/**
 * What a reader sees next in the reply's log.
 */
export type Step = {
    kind: "entry";
    entry: import("../logs/follower.js").StreamEntry;
} | {
    kind: "reset";
} | {
    kind: "pause";
} | {
    kind: "end";
};
