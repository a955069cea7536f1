/**
 * Null for a log that is not the main one of a conversation.
 * @param {string} prefix That of the user's logs. @param {string} name
 */
export function sessionIdOf(prefix: string, name: string): string | null;
/** @typedef {{ sessionId: string, title: string | null, changedAt: Date | null }} ConversationInfo */
/** @typedef {import("../core/transport.js").CallOptions} CallOptions */
/** The conversations of one user. `RaftdSessionStore.user` returns it. Its writes do not use the store's lease. */
export class UserData {
    /**
     * @param {import("../client/client.js").Client} client @param {string} prefix That of the user's logs and leases.
     * @param {(sessionId: string) => string} nameOf The name of a conversation's main log.
     */
    constructor(client: import("../client/client.js").Client, prefix: string, nameOf: (sessionId: string) => string);
    /** The `--write` rules of a token that can use every method of the store for this user, and no other user. */
    get tokenRules(): string[];
    /**
     * Up to `limit` conversations (50 by default), most recently changed first. `after` is the `next` of the previous
     * page, which is null on the last one.
     * @param {CallOptions & { limit?: number, after?: string | null }} options
     * @returns {Promise<{ conversations: ConversationInfo[], next: string | null }>}
     */
    conversations(options?: import("../core/transport.js").CallOptions & {
        limit?: number | undefined;
        after?: string | null | undefined;
    }): Promise<{
        conversations: ConversationInfo[];
        next: string | null;
    }>;
    /**
     * Up to `limit` entries (50 by default) that contain this text, ignoring case, from the most recently changed
     * conversation on. It is paged like `conversations`. Subagents are omitted. `match` is as in `searchSessions`.
     * @param {string} text
     * @param {CallOptions & { match?: import("../logs/search.js").MatchMode, limit?: number,
     *   after?: string | null }} options
     * @returns {Promise<{ matches: import("../logs/search.js").Match[], next: string | null }>}
     */
    search(text: string, options?: import("../core/transport.js").CallOptions & {
        match?: import("../logs/search.js").MatchMode | undefined;
        limit?: number | undefined;
        after?: string | null | undefined;
    }): Promise<{
        matches: import("../logs/search.js").Match[];
        next: string | null;
    }>;
    /**
     * Sets `title` in the log's state. Throws Conflict if the conversation does not exist.
     * @param {string} sessionId @param {string} title @param {import("../core/transport.js").RetriedOptions} options
     */
    setTitle(sessionId: string, title: string, options?: import("../core/transport.js").RetriedOptions): Promise<void>;
    /**
     * Deletes the user's conversations with their subagents. After a failure, some may remain: call it again.
     * @param {import("../core/transport.js").RetriedOptions} options
     */
    delete(options?: import("../core/transport.js").RetriedOptions): Promise<void>;
    #private;
}
export type ConversationInfo = {
    sessionId: string;
    title: string | null;
    changedAt: Date | null;
};
export type CallOptions = import("../core/transport.js").CallOptions;
