/**
 * The id that the server resumes after. For an id within a batch, also the batch's id and the next index to deliver.
 * @param {string} [after] @returns {{ lastId?: string, batchId?: string, firstIndex?: number }}
 */
export function resumption(after?: string | undefined): {
    lastId?: string | undefined;
    batchId?: string | undefined;
    firstIndex?: number | undefined;
};
/**
 * The appends that one page covers, then the rest of the batch. An entry that was removed since is null.
 * @param {import("./transport.js").Transport} transport @param {Batch} batch
 * @param {AsyncIterable<Change>} history The log's changes after the batch. @param {AbortSignal} signal
 * @returns {Promise<Change[]>}
 */
export function expand(transport: import("./transport.js").Transport, batch: Batch, history: AsyncIterable<Change>, signal: AbortSignal): Promise<Change[]>;
export type Change = import("./feed.js").Change;
export type Batch = Extract<Change, {
    type: "session_extend";
}>;
