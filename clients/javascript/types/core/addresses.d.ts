/**
 * Throws Misdirected unless `base` is a client port.
 * @param {string} base @param {Get} get
 * @returns {Promise<Answer | undefined>} Undefined if it is one, or the response that leaves it undecided.
 */
export function verify(base: string, get: Get): Promise<Answer | undefined>;
/** An address that does not lead to the client API. Its message says what to use instead. */
export class Misdirected extends Error {
    /** @param {string} message */
    constructor(message: string, { reachesRaftd }?: {
        reachesRaftd?: boolean | undefined;
    });
    /** True if the address is right, and only this request or its response went astray. */
    reachesRaftd: boolean;
}
export type Answer = import("./wire.js").Answer;
export type Get = (url: string) => Promise<Answer>;
