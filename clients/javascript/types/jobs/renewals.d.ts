export class Renewals {
    /** @param {import("./worker.js").Context} context */
    constructor(context: import("./worker.js").Context);
    /** @type {Set<import("./attempt.js").Attempt>} */
    held: Set<import("./attempt.js").Attempt>;
    /** Whether a lease had less than two thirds of its TTL left at the last tick. */
    isBehind: boolean;
    /** Runs for one TTL after a lease has missed its renewals. */
    lapse: Deadline;
    /** Ticks if that is overdue: several handlers can block the event loop before a timer gets its turn. */
    catchUp(): void;
    tick(): void;
    #private;
}
import { Deadline } from "../base/time.js";
