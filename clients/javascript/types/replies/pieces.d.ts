export class Pieces {
    /** @param {import("../logs/session.js").Session} log @param {import("../logs/writer.js").Writer} writer */
    constructor(log: import("../logs/session.js").Session, writer: import("../logs/writer.js").Writer);
    writer: import("../logs/writer.js").Writer;
    /** @param {unknown} data */
    write(data: unknown): Promise<void>;
    /**
     * Waits until all pieces are durable, including those that the job did not await.
     * @param {import("../logs/entries.js").NewEntry} [message] Follows them.
     */
    flush(message?: import("../logs/entries.js").NewEntry | undefined): Promise<void>;
    #private;
}
export type EncodedEntry = import("../logs/entries.js").EncodedEntry;
