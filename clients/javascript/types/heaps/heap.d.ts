/** A named blob with tags, created by its first write. Methods that change tags return the resulting tags. */
export class Heap {
    /** @param {import("../core/transport.js").Transport} transport @param {string} name */
    constructor(transport: import("../core/transport.js").Transport, name: string);
    name: string;
    /**
     * Stores text, bytes, a Blob, or the stream that a function opens. After a failover, the source is read again.
     * Throws SourceChanged if it then returns different bytes, or if its file changes during the upload.
     * @param {import("./upload.js").Source} source @param {ConditionalOptions & { type?: string }} options
     * @returns {Promise<Contents>}
     */
    write(source: import("./upload.js").Source, options?: import("../core/transport.js").CallOptions & {
        lease?: string | import("../core/transport.js").Claim | undefined;
        idempotencyKey?: string | undefined;
    } & import("../core/transport.js").Guard & {
        type?: string | undefined;
    }): Promise<Contents>;
    /**
     * Stores the concatenation of these heaps without copying data. With several parts, the result has no digest.
     * @param {string[]} parts @param {ConditionalOptions} [options] @returns {Promise<Contents>}
     */
    compose(parts: string[], options?: import("../core/transport.js").ConditionalOptions | undefined): Promise<Contents>;
    /**
     * Returns the size, digest, type and revision of the contents, or null if there are no contents.
     * @param {CallOptions} [options] @returns {Promise<HeapInfo | null>}
     */
    info(options?: import("../core/transport.js").CallOptions | undefined): Promise<HeapInfo | null>;
    /**
     * Streams the contents, and resumes at another node when one fails. Fails with Conflict if they were replaced.
     * Except in browsers, a full read is verified against the digest.
     * @param {RangeOptions} options
     */
    stream(options?: RangeOptions): ReadableStream<Uint8Array>;
    /**
     * Like `stream`, but returns all bytes at once. Throws NotFound if there are no contents.
     * @param {RangeOptions} options
     */
    read(options?: RangeOptions): Promise<Uint8Array>;
    /**
     * Deletes contents and tags, and returns whether there were any.
     * @param {ConditionalOptions} [options]
     */
    delete(options?: import("../core/transport.js").ConditionalOptions | undefined): Promise<boolean>;
    /** @param {CallOptions} [options] @returns {Promise<Tags>} */
    tags(options?: import("../core/transport.js").CallOptions | undefined): Promise<Tags>;
    /** @param {Tags} tags @param {WriteOptions} [options] @returns {Promise<Tags>} */
    replaceTags(tags: Tags, options?: import("../core/transport.js").WriteOptions | undefined): Promise<Tags>;
    /**
     * Sets these tags and keeps the others. A value of null removes a tag.
     * @param {Record<string, string | null>} tags @param {WriteOptions} [options] @returns {Promise<Tags>}
     */
    mergeTags(tags: Record<string, string | null>, options?: import("../core/transport.js").WriteOptions | undefined): Promise<Tags>;
    #private;
}
export type CallOptions = import("../core/transport.js").CallOptions;
export type WriteOptions = import("../core/transport.js").WriteOptions;
export type ConditionalOptions = import("../core/transport.js").ConditionalOptions;
/**
 * As for `slice`: without the byte at `end`.
 */
export type RangeOptions = CallOptions & {
    start?: number;
    end?: number;
};
export type Tags = Record<string, string>;
export type Contents = {
    revision: import("../base/json.js").Integer;
    size: number;
    digest: string | null;
};
export type HeapInfo = Contents & {
    heap: string;
    type: string | null;
};
