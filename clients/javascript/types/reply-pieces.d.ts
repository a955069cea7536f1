export class Pieces {
    /** @param {import("./session.js").Session} log @param {import("./writer.js").Writer} writer */
    constructor(log: import("./session.js").Session, writer: import("./writer.js").Writer);
    writer: import("./writer.js").Writer;
    /** @param {unknown} data */
    write(data: unknown): Promise<void>;
    /**
     * Waits until all pieces are durable, including those that the job did not await.
     * @param {import("./entries.js").NewEntry} [message] Follows them.
     */
    flush(message?: import("./entries.js").NewEntry | undefined): Promise<void>;
    #private;
}
export type EncodedEntry = import("./entries.js").EncodedEntry;
