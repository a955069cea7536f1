/**
 * Retries the action while it fails because of another writer.
 * @template T @param {() => Promise<T>} action @param {AbortSignal} [signal]
 * @param {(error: unknown) => boolean} isRetried @returns {Promise<T>}
 */
export function retryOnMismatch<T>(action: () => Promise<T>, signal?: AbortSignal | undefined, isRetried?: (error: unknown) => boolean): Promise<T>;
/**
 * Reads from the newest entry backwards, so that appends cannot disturb it. Returns the raw entries, oldest first.
 * Throws Conflict if the epoch changes between two pages.
 * @param {string} name @param {ReadPage} readPage
 * @param {(head: Head) => number} countOf How many entries to read. @param {number} firstLimit
 * @returns {Promise<{ head: Head, entries: any[], storeRevision: Integer | null }>}
 */
export function readTail(name: string, readPage: ReadPage, countOf: (head: Head) => number, firstLimit?: number): Promise<{
    head: Head;
    entries: any[];
    storeRevision: Integer | null;
}>;
/** @typedef {import("./entries.js").NewEntry} NewEntry */
/** @typedef {import("./entries.js").StateChange} StateChange */
/** @typedef {import("./entries.js").Written} Written */
/** @typedef {import("../base/json.js").Integer} Integer */
/**
 * @typedef {{ revision: Integer, epoch: Integer, nextIndex: number, state: Record<string, any> }} Head
 *   `revision` and `epoch` are 0 if the log does not exist.
 */
/** @typedef {(query: Record<string, unknown>) => Promise<any>} ReadPage */
/**
 * @typedef {(fresh: NewEntry[], head: Readonly<Head>) => StateChange | Promise<StateChange>} Update Computes the change
 *   of state from the entries that will be appended. It is called again after a conflict.
 */
/** @typedef {import("./entries.js").Changes & { ifRevision: Integer }} GuardedChanges */
/**
 * @typedef {{ ifExists?: boolean, signal?: AbortSignal, checksAccess?: boolean }} Options With `checksAccess`, a read
 *   precedes any use of the cache, which another token may have filled.
 */
export const PAGE_ENTRIES: 1000;
export function isMismatch(error: unknown): boolean;
/** Appends each id once. It caches the log's ids, and writes only at the revision that the cache describes. */
export class Deduplicator {
    /** @param {string} name @param {(query: object, signal?: AbortSignal) => Promise<any>} readIds */
    constructor(name: string, readIds: (query: object, signal?: AbortSignal) => Promise<any>);
    /** @param {Head} head @param {{ id?: string }[]} entries All that the log has. */
    remember(head: Head, entries: {
        id?: string;
    }[]): void;
    forget(): void;
    /**
     * Calls take effect in the order in which they were made.
     * @param {NewEntry[]} entries @param {Update} update
     * @param {(entries: import("./entries.js").EncodedEntry[], changes: GuardedChanges) => Promise<Written>} write
     * @param {Options} options @returns {Promise<Written & { appended: number }>}
     */
    append(entries: NewEntry[], update: Update, write: (entries: import("./entries.js").EncodedEntry[], changes: GuardedChanges) => Promise<Written>, options: Options): Promise<Written & {
        appended: number;
    }>;
    #private;
}
export type NewEntry = import("./entries.js").NewEntry;
export type StateChange = import("./entries.js").StateChange;
export type Written = import("./entries.js").Written;
export type Integer = import("../base/json.js").Integer;
/**
 * `revision` and `epoch` are 0 if the log does not exist.
 */
export type Head = {
    revision: Integer;
    epoch: Integer;
    nextIndex: number;
    state: Record<string, any>;
};
export type ReadPage = (query: Record<string, unknown>) => Promise<any>;
/**
 * Computes the change
 *   of state from the entries that will be appended. It is called again after a conflict.
 */
export type Update = (fresh: NewEntry[], head: Readonly<Head>) => StateChange | Promise<StateChange>;
export type GuardedChanges = import("./entries.js").Changes & {
    ifRevision: Integer;
};
/**
 * With `checksAccess`, a read
 *   precedes any use of the cache, which another token may have filled.
 */
export type Options = {
    ifExists?: boolean;
    signal?: AbortSignal;
    checksAccess?: boolean;
};
