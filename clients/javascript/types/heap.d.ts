/** One heap. It begins with its first write. What changes its tags returns what they are then. */
export class Heap {
    /** @param {import("./transport.js").Transport} transport @param {string} name */
    constructor(transport: import("./transport.js").Transport, name: string);
    name: string;
    /**
     * Stores text, bytes, a Blob, or the stream that a function opens. When a node fails the source is read again.
     * Throws SourceChanged if it then gives other bytes, or if its file changes during the upload.
     * @param {import("./upload.js").Source} source @param {ConditionalOptions & { type?: string }} options
     * @returns {Promise<Contents>}
     */
    write(source: import("./upload.js").Source, options?: import("./transport.js").CallOptions & {
        lease?: string | import("./transport.js").Claim | undefined;
        idempotencyKey?: string | undefined;
    } & {
        expectedRevision?: import("./wire.js").Integer | undefined;
    } & {
        type?: string | undefined;
    }): Promise<Contents>;
    /**
     * Stores the contents of these heaps, one after the other, without moving a byte. Several parts give no digest.
     * @param {string[]} parts @param {ConditionalOptions} [options] @returns {Promise<Contents>}
     */
    compose(parts: string[], options?: import("./client.js").ConditionalOptions | undefined): Promise<Contents>;
    /**
     * Null if there are no contents.
     * @param {CallOptions} [options] @returns {Promise<HeapInfo | null>}
     */
    info(options?: import("./transport.js").CallOptions | undefined): Promise<HeapInfo | null>;
    /**
     * The contents. When a node fails another one goes on, or fails the stream with Conflict if they were replaced.
     * Outside of browsers whole contents are checked against their digest.
     * @param {RangeOptions} options
     */
    stream(options?: RangeOptions): ReadableStream<Uint8Array>;
    /**
     * All of `stream` in memory. Throws NotFound if there are no contents.
     * @param {RangeOptions} options
     */
    read(options?: RangeOptions): Promise<Uint8Array>;
    /**
     * Deletes contents and tags, and returns whether there were any.
     * @param {ConditionalOptions} [options]
     */
    delete(options?: import("./client.js").ConditionalOptions | undefined): Promise<boolean>;
    /** @param {CallOptions} [options] @returns {Promise<Tags>} */
    tags(options?: import("./transport.js").CallOptions | undefined): Promise<Tags>;
    /** @param {Tags} tags @param {WriteOptions} [options] @returns {Promise<Tags>} */
    replaceTags(tags: Tags, options?: import("./transport.js").WriteOptions | undefined): Promise<Tags>;
    /**
     * Null removes a tag.
     * @param {Record<string, string | null>} tags @param {WriteOptions} [options] @returns {Promise<Tags>}
     */
    mergeTags(tags: Record<string, string | null>, options?: import("./transport.js").WriteOptions | undefined): Promise<Tags>;
    #private;
}
export type CallOptions = import("./transport.js").CallOptions;
export type WriteOptions = import("./transport.js").WriteOptions;
export type ConditionalOptions = import("./client.js").ConditionalOptions;
/**
 * As for `slice`: without the byte at `end`.
 */
export type RangeOptions = CallOptions & {
    start?: number;
    end?: number;
};
export type Tags = Record<string, string>;
export type Contents = {
    revision: import("./wire.js").Integer;
    size: number;
    digest: string | null;
};
export type HeapInfo = Contents & {
    heap: string;
    type: string | null;
};
