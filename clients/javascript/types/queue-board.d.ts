/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./wire.js").Integer} Integer */
/** @typedef {{ order: Integer[], key: string, worker: string, revision: Integer }} Slot An offer to run one job. */
/** @typedef {{ key: string, text?: string, revision: Integer }} StoredKey Without `text`, it was deleted. */
export const PAGE_KEYS: 500;
export class Board {
    /** @param {import("./queue-layout.js").Layout} layout */
    constructor(layout: import("./queue-layout.js").Layout);
    /** @type {Integer} All changes up to this one have been applied. */
    revision: Integer;
    /** @type {Map<string, JobEntry>} By id. */
    running: Map<string, JobEntry>;
    /** @type {Set<string>} */
    workers: Set<string>;
    /** @type {Map<string, Slot>} By key. */
    slots: Map<string, Slot>;
    ready: Window;
    delayed: Window;
    /** @param {StoredKey} change */
    apply({ key, text, revision }: StoredKey): void;
    /**
     * A job that needs isolation goes to the least busy worker, which gets no later job.
     * @param {number} wallTime
     */
    assignments(wallTime: number): [Slot, import("./queue-layout.js").JobEntry][];
    #private;
}
export type JobEntry = import("./queue-layout.js").JobEntry;
export type Integer = import("./wire.js").Integer;
/**
 * An offer to run one job.
 */
export type Slot = {
    order: Integer[];
    key: string;
    worker: string;
    revision: Integer;
};
/**
 * Without `text`, it was deleted.
 */
export type StoredKey = {
    key: string;
    text?: string;
    revision: Integer;
};
/** The first keys of a prefix of waiting jobs. */
declare class Window {
    /** @param {string} prefix */
    constructor(prefix: string);
    /** @type {JobEntry[]} */
    entries: JobEntry[];
    prefix: string;
    /** @type {string | null} Keys after this one are unknown. Null if there are no such keys. */
    end: string | null;
    get needsPage(): boolean;
    /** @param {StoredKey[]} page The keys after `end`. @param {boolean} hasMore */
    extend(page: StoredKey[], hasMore: boolean): void;
    /** @param {StoredKey} change */
    apply({ key, text, revision }: StoredKey): void;
}
export {};
