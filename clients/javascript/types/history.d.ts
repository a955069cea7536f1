export class Histories {
    /** @param {string} name @param {ReadPage} readPage @returns {Promise<Loaded>} */
    load(name: string, readPage: ReadPage): Promise<Loaded>;
    #private;
}
export type Integer = import("./wire.js").Integer;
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
