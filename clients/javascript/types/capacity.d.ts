/**
 * The bytes that they take in a log.
 * @param {import("./entries.js").EncodedEntry[]} entries
 */
export function sizeOf(entries: import("./entries.js").EncodedEntry[]): number;
/**
 * The bytes that the write adds to the log's size. -Infinity if the size of what it removes is unknown.
 * @param {Session} log @param {import("./reply.js").Question} write @param {import("./session.js").Transcript} head
 */
export function growthOf(log: Session, { append, set, unset, truncate }: import("./reply.js").Question, head: import("./session.js").Transcript): Promise<number>;
/**
 * Throws InvalidRequest if these bytes would exceed the limit. It changes nothing: nodes check the limit before the
 * index of a step. Other errors, and a growth below a step's size, are left to the real write.
 * @param {Session} log @param {number} growth
 */
export function checkCapacity(log: Session, growth: number): Promise<void>;
export type Session = import("./session.js").Session;
