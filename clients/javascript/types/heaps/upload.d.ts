export class Upload {
    /**
     * Copies bytes at once, so that the caller may reuse its buffer.
     * @param {Source} source
     */
    constructor(source: Source);
    /** @type {unknown} What reading the source has thrown. No other node can help with that. */
    failure: unknown;
    /** True while the source, and not the network, holds up the upload. */
    isWaitingForSource: boolean;
    /** False until a complete body may have been sent. Until then, nothing can have been stored. */
    wasSentWhole: boolean;
    /**
     * Call it before the first attempt.
     * @param {AbortSignal} [signal] Ends the collection of a stream.
     */
    prepare(signal?: AbortSignal | undefined): Promise<void>;
    /** The body for a browser. */
    get whole(): Uint8Array | Blob;
    /** Undefined for a stream. */
    get size(): number | undefined;
    /** The seconds that a node may need to store it: one a MiB. A browser shows no progress, so there sending counts. */
    get wait(): number;
    /**
     * Before a retry, reads the rest of the first pass to learn its size and digest. Comparing only what was sent would
     * not do: the remainder of a stream can begin like the stream, with a gzip header or with zeros.
     * @param {Observer} observer
     */
    finishReference(observer: Observer): Promise<void>;
    /**
     * The body of one attempt. It throws instead of completing a body that is not the source, and the server stores
     * nothing of an incomplete one.
     * @param {Observer} observer
     */
    pieces(observer: Observer): AsyncGenerator<Uint8Array, void, unknown>;
    /**
     * Throws unless the server has stored what was sent.
     * @param {string} subject @param {{ size: number, digest?: string | null }} stored
     */
    confirm(subject: string, { size, digest }: {
        size: number;
        digest?: string | null;
    }): void;
    /** Releases the source. */
    close(): void;
    #private;
}
export type Readable = import("./source.js").Readable;
export type Source = import("./source.js").Piece | Blob | (() => Readable | Promise<Readable>);
export type Observer = import("../core/exchange.js").Observer;
