export class Upload {
    /** @param {Source} source */
    static of(source: Source): Promise<Upload>;
    /** @param {Exclude<Source, string>} source */
    constructor(source: Exclude<Source, string>);
    /** @type {unknown} What reading the source has thrown. No other node can help with that. */
    failure: unknown;
    source: Uint8Array | Blob | (() => ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>);
    size: number | undefined;
    /** The seconds that a node may need to store it: one a MiB. A browser shows no progress, so there sending counts. */
    get wait(): number;
    /** @param {() => void} onProgress */
    pieces(onProgress: () => void): AsyncGenerator<Uint8Array, void, unknown>;
    #private;
}
export type Source = string | Uint8Array | Blob | (() => ReadableStream<Uint8Array> | AsyncIterable<Uint8Array>);
