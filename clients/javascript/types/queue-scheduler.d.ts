/** @typedef {import("./queue-board.js").Slot} Slot */
/** @typedef {import("./queue-layout.js").JobEntry} JobEntry */
/** @typedef {import("./wire.js").Integer} Integer */
/** @typedef {{ slot: Slot, entry: JobEntry }} Run A job in a slot, from its claim until its outcome is stored. */
/**
 * @typedef {{ entry: JobEntry, outcome: import("./queue-outcomes.js").JobOutcome, isOrphan: boolean }} Recovery
 *   A running job that no worker runs.
 */
/**
 * @typedef {{ cause: Slot, keys: string[] }} Eviction
 *   The slots of a worker that is gone, or has left a job unclaimed. If it lives, it offers them again.
 */
/** @typedef {{ put: string, value: string } | { delete: string }} SlotChange */
/** Of one transaction. */
export const MAX_OPERATIONS: 128;
export function pauseAfterLostClaim(claimSeconds: number): number;
export class Scheduler {
    /**
     * @param {import("./queue-layout.js").Layout} layout @param {string} worker
     * @param {import("./queue-outcomes.js").Settings} settings
     */
    constructor(layout: import("./queue-layout.js").Layout, worker: string, settings: import("./queue-outcomes.js").Settings);
    /** @type {Map<string, Run>} By the key of their slot. */
    runs: Map<string, Run>;
    isStopping: boolean;
    /** No orphan is recovered before this time. */
    recoversFrom: number;
    worker: string;
    board: Board;
    get isAccepting(): boolean;
    /** @param {Board} board Read after every completed write, perhaps from a restored cluster with lower revisions. */
    replaceBoard(board: Board): void;
    /** @param {string} slot */
    beginWrite(slot: string): void;
    /** @param {string} slot @param {Integer} revision 0 unless the write is known to have changed the slot. */
    endWrite(slot: string, revision: Integer): void;
    /** @param {number} now @param {number} wallTime */
    newRuns(now: number, wallTime: number): Run[];
    /**
     * Makes the stored slots equal to the free ones. Report the write with `endWrite`.
     * @returns {SlotChange[]}
     */
    slotChanges(): SlotChange[];
    /**
     * Call it periodically. Workers wait according to their rank, so that usually only one of them writes.
     * @param {number} now @param {number} wallTime
     */
    cleanups(now: number, wallTime: number): (Recovery | Eviction)[];
    #private;
}
export type Slot = import("./queue-board.js").Slot;
export type JobEntry = import("./queue-layout.js").JobEntry;
export type Integer = import("./wire.js").Integer;
/**
 * A job in a slot, from its claim until its outcome is stored.
 */
export type Run = {
    slot: Slot;
    entry: JobEntry;
};
/**
 * A running job that no worker runs.
 */
export type Recovery = {
    entry: JobEntry;
    outcome: import("./queue-outcomes.js").JobOutcome;
    isOrphan: boolean;
};
/**
 * The slots of a worker that is gone, or has left a job unclaimed. If it lives, it offers them again.
 */
export type Eviction = {
    cause: Slot;
    keys: string[];
};
export type SlotChange = {
    put: string;
    value: string;
} | {
    delete: string;
};
import { Board } from "./queue-board.js";
