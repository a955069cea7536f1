/** One response. */
export class ReplyEvents {
    /** @param {import("./reply-log.js").ReplyLog} reply @param {string | null} after @param {AbortSignal} [signal] */
    constructor(reply: import("./reply-log.js").ReplyLog, after: string | null, signal?: AbortSignal | undefined);
    /** @param {number} duration @param {Format} format @returns {AsyncGenerator<string, void>} */
    events(duration: number, format: Format): AsyncGenerator<string, void>;
    #private;
}
export type Outcome = import("./reply-log.js").Outcome;
export type Format = import("./reply-formats.js").EventSourceFormat | import("./reply-formats.js").AISDKFormat;
