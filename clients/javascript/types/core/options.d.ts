/**
 * Checks the options of a call, and returns those that it reads. A revision is returned as `ifRevision`.
 * @template T @param {keyof typeof CALLS} subject @param {T} options @returns {NonNullable<T>}
 */
export function checkOptions<T>(subject: keyof typeof CALLS, options: T): NonNullable<T>;
/**
 * Throws for a member that the call does not read, unless the call has the same result with it.
 * @param {string} subject @param {any} members @param {Call} call
 */
export function rejectUnread(subject: string, members: any, call: Call): void;
/**
 * Checks the members of one operation of a transaction, or of a log write's `keys`.
 * @param {object} operation
 */
export function checkOperation(operation: object): void;
/**
 * Rejects an object after the arguments of methods that have no options, except the event that a listener gets.
 * @param {{ name: string, prototype: any }} type @param {string[]} methods @param {Omit<Call, "names">} [traits]
 */
export function takeNoOptions({ name, prototype }: {
    name: string;
    prototype: any;
}, methods: string[], traits?: Omit<import("./calls.js").Call, "names"> | undefined): void;
export type Call = import("./calls.js").Call;
import { CALLS } from "./calls.js";
