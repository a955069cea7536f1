export { UserData };
/** Keeps each transcript in a session log: `PREFIX` + `PROJECT/SESSION/`, followed by the subpath for a subagent. */
export class RaftdSessionStore {
    /** @param {Client} client @param {StoreOptions} options */
    constructor(client: Client, options?: StoreOptions);
    /** @type {((projectKey: string) => Promise<SessionSummaryEntry[]>) | undefined} */
    listSessionSummaries: ((projectKey: string) => Promise<SessionSummaryEntry[]>) | undefined;
    /**
     * Skips entries whose `uuid` is stored. Throws NotFound if the transcript has vanished since it was loaded, and
     * Conflict if the entries would hide a turn that another run has stored since.
     * @param {SessionKey} key @param {SessionStoreEntry[]} entries
     */
    append(key: SessionKey, entries: SessionStoreEntry[]): Promise<void>;
    /** @param {SessionKey} key @returns {Promise<SessionStoreEntry[] | null>} */
    load(key: SessionKey): Promise<SessionStoreEntry[] | null>;
    /** @param {string} projectKey */
    listSessions(projectKey: string): Promise<{
        sessionId: string;
        mtime: number;
    }[]>;
    /** @param {Omit<SessionKey, "subpath">} key */
    listSubkeys({ projectKey, sessionId }: Omit<SessionKey, "subpath">): Promise<string[]>;
    /**
     * Without a subpath, it also deletes the transcripts of subagents.
     * @param {SessionKey} key
     */
    delete(key: SessionKey): Promise<void>;
    /**
     * Lists and deletes the conversations with this project key. The SDK knows no users: give each its own key.
     * @param {string} projectKey
     */
    user(projectKey: string): UserData;
    /**
     * The streamed replies of a conversation, which need not exist yet.
     * @param {Omit<SessionKey, "subpath">} key @returns {import("./replies/reply.js").Replies}
     */
    replies({ projectKey, sessionId }: Omit<SessionKey, "subpath">): import("./replies/reply.js").Replies;
    /**
     * Waits until no other run holds the conversation, and returns the store to use for this run. After `wait` seconds it
     * throws LeaseHeld. A run that stalls for `leaseTtl` seconds, 15 unless given, loses the conversation. So does
     * one whose `releaseOn` aborts.
     * @param {Omit<SessionKey, "subpath">} key
     * @param {{ wait?: number, leaseTtl?: number, owner?: string, signal?: AbortSignal,
     *   releaseOn?: AbortSignal }} options
     * @returns {Promise<ExclusiveSessionStore>}
     */
    exclusive({ projectKey, sessionId }: Omit<SessionKey, "subpath">, options?: {
        wait?: number | undefined;
        leaseTtl?: number | undefined;
        owner?: string | undefined;
        signal?: AbortSignal | undefined;
        releaseOn?: AbortSignal | undefined;
    }): Promise<ExclusiveSessionStore>;
    #private;
}
/** The store of one run, as `exclusive` returns it. Its writes fail once another run may hold the conversation. */
export class ExclusiveSessionStore extends RaftdSessionStore {
    /**
     * @param {Client} client @param {StoreOptions & { prefix: string, lease: import("./leases/lease.js").Lease }} options
     * @param {Renewals} renewals @param {number} seconds Until the next renewal.
     */
    constructor(client: Client, options: StoreOptions & {
        prefix: string;
        lease: import("./leases/lease.js").Lease;
    }, renewals: Renewals, seconds: number);
    /** Aborts when the lease is lost, or the transcript has vanished or moved on. Pass it to `query`, which then stops. */
    abortController: AbortController;
    /** @type {import("./leases/lease.js").Lease} */
    lease: import("./leases/lease.js").Lease;
    /** The signal of `abortController`. Its reason is LeaseLost, NotFound or Conflict. */
    get signal(): AbortSignal;
    /** Waits for the appends in flight, restarts each TTL that the run has not, then lets the next run begin. */
    release(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
    #private;
}
export type SessionKey = {
    projectKey: string;
    sessionId: string;
    subpath?: string;
};
export type SessionStoreEntry = {
    [name: string]: unknown;
    type: string;
    uuid?: string | undefined;
    timestamp?: string | undefined;
};
export type SessionSummaryEntry = {
    sessionId: string;
    mtime: number;
    data: Record<string, unknown>;
};
export type Fold = (previous: SessionSummaryEntry | undefined, key: SessionKey, entries: SessionStoreEntry[]) => SessionSummaryEntry;
export type StoreOptions = {
    /**
     * The prefix of all log and lease names; "claude/" by default.
     */
    prefix?: string | undefined;
    /**
     * A transcript expires this many seconds after its last write or renewal.
     */
    ttl?: number | undefined;
    /**
     * Guards every write.
     */
    lease?: import("./core/transport.js").WriteOptions["lease"];
    /**
     * The SDK's function of that name. It enables `listSessionSummaries`.
     */
    foldSessionSummary?: Fold | undefined;
};
export type Client = import("./client/client.js").Client;
import { UserData } from "./claude-agent/user.js";
import { Renewals } from "./claude-agent/renewals.js";
