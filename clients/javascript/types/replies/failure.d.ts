export class Failure {
    /**
     * @param {import("../core/transport.js").Transport} transport @param {import("./log.js").ReplyLog} reply
     * @param {string} conversation @param {{ queue: string, id: string }} job
     */
    constructor(transport: import("../core/transport.js").Transport, reply: import("./log.js").ReplyLog, conversation: string, job: {
        queue: string;
        id: string;
    });
    /**
     * The state of the reopened reply, or null.
     * @param {SessionInfo | null} failed Its closed log. @param {Transcript} chat The pointer's last entry.
     * @returns {Promise<Record<string, any> | null>}
     */
    state(failed: SessionInfo | null, chat: Transcript): Promise<Record<string, any> | null>;
    /**
     * Returns the new revision of `chat`. Throws Conflict if that of a framework has changed.
     * @param {Record<string, any>} state @param {Transcript} chat
     */
    record(state: Record<string, any>, chat: Transcript): Promise<import("../base/json.js").Integer>;
    /**
     * Whether a later reply has completed, and so has had the question.
     * @param {SessionInfo | null} failed
     */
    isAnswered(failed: SessionInfo | null): Promise<boolean>;
    /**
     * Of the text that `keepPartial` has stored.
     * @param {Transcript} chat
     */
    partialIndex(chat: Transcript): number | undefined;
    #private;
}
export type Entry = import("../logs/entries.js").Entry;
export type SessionInfo = import("../logs/summary.js").SessionInfo;
export type Transcript = import("../logs/session.js").Transcript;
export type Integer = import("../base/json.js").Integer;
