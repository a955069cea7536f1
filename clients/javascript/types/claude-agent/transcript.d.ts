/** @param {Record<string, any> | null} state @returns {Record<string, unknown> | undefined} */
export function summaryOf(state: Record<string, any> | null, name?: string): Record<string, unknown> | undefined;
/** @param {Record<string, any> | null} state @returns {string | null} */
export function titleOf(state: Record<string, any> | null): string | null;
export class ClaudeTranscript {
    /**
     * @param {import("../client/client.js").Client} client @param {string} name
     * @param {import("../claude-agent.js").SessionKey} key @param {import("../claude-agent.js").StoreOptions} options
     * @param {boolean} isHeld Whether a single run uses the store.
     */
    constructor(client: import("../client/client.js").Client, name: string, key: import("../claude-agent.js").SessionKey, options: import("../claude-agent.js").StoreOptions, isHeld: boolean);
    load(): Promise<import("../claude-agent.js").SessionStoreEntry[] | null>;
    /**
     * An entry without a `uuid` gets a random id. If the SDK retries a batch that failed, the entry gets the same id
     * again, since the batch may have been stored.
     * @param {SessionStoreEntry[]} entries
     * @param {ClaudeTranscript} [main] For a subagent, the transcript of its conversation.
     */
    append(entries: SessionStoreEntry[], main?: ClaudeTranscript | undefined): Promise<void>;
    #private;
}
export type SessionStoreEntry = import("../claude-agent.js").SessionStoreEntry;
