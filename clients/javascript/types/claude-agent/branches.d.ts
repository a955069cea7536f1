/** @typedef {Record<string, any>} Entry */
/** Of one main transcript in one store. */
export class Branches {
    /** @param {boolean} isHeld Whether a single run uses the store. */
    constructor(isHeld: boolean);
    /** @param {Entry[]} entries @param {number} nextIndex */
    noteLoad(entries: Entry[], nextIndex: number): void;
    /**
     * Whether the new entries may follow the stored ones. Call it before each attempt to write them.
     * @param {Entry[]} entries @param {number} nextIndex @param {() => Promise<Entry[]>} readStored
     */
    accepts(entries: Entry[], nextIndex: number, readStored: () => Promise<Entry[]>): Promise<boolean>;
    #private;
}
export type Entry = Record<string, any>;
