/**
 * The cache that all sessions of a client share.
 * @param {import("../core/transport.js").Transport} transport
 */
export function historiesOf(transport: import("../core/transport.js").Transport): Histories;
export type Integer = import("../base/json.js").Integer;
export type ReadPage = import("./conversation.js").ReadPage;
export type Loaded = {
    head: import("./conversation.js").Head;
    entries: any[];
};
export type Cached = {
    entries: any[];
    size: number;
    epoch: Integer;
};
declare class Histories {
    /** @param {string} name @param {ReadPage} readPage @returns {Promise<Loaded>} */
    load(name: string, readPage: ReadPage): Promise<Loaded>;
    #private;
}
export {};
