/** Reads a source to its end, and fails if it can tell that the bytes are not the whole, unchanged source. */
export class Pass {
    /**
     * Begins to read at once: Node.js discards the output of a child that exits before anybody listens.
     * @param {() => unknown} open @param {NodeModules} [modules]
     * @param {number} fileSize Where to stop reading a file, which may have grown since an earlier pass.
     */
    constructor(open: () => unknown, modules?: NodeModules | undefined, fileSize?: number);
    /** The number of bytes read so far. */
    size: number;
    /** @type {string | undefined} The SHA-256 of a complete pass, in hex. Browsers compute none. */
    digest: string | undefined;
    isComplete: boolean;
    /** The next piece, which the source can no longer modify. Undefined at the end. */
    next(): Promise<Uint8Array | undefined>;
    /** Releases the source once its pending read has settled. */
    close(): void;
    #private;
}
/** Bytes that only the client refers to, so that a pass need not copy them. */
export class Owned {
    /** @param {Piece} value */
    constructor(value: Piece);
    bytes: Uint8Array;
}
export type Piece = string | ArrayBufferView | ArrayBuffer;
export type Readable = Piece | Blob | ReadableStream<Piece> | AsyncIterable<Piece> | Iterable<Piece>;
export type NodeModules = {
    crypto: any;
    fs: any;
    stream: any;
};
