/**
 * The type of a value for a message. Never the value, which may be secret.
 * @param {unknown} value
 */
export function typeName(value: unknown): string;
/**
 * Throws a TypeError unless the value has the type.
 * @param {string} name @param {unknown} value @param {Type} type
 */
export function check(name: string, value: unknown, [accepted, test]: Type): void;
/** @param {unknown} isValid @param {string} message Of the RangeError. */
export function checkRange(isValid: unknown, message: string): void;
/**
 * The revision that a write to a log requires.
 * @param {import("./transport.js").Guard & { ifExists?: boolean }} options
 */
export function guardOf(options: import("./transport.js").Guard & {
    ifExists?: boolean;
}): import("../base/json.js").Integer | "*" | undefined;
/**
 * Throws a TypeError with this advice for options that a call does not support.
 * @param {any} options @param {string} advice @param {...string} names
 */
export function rejectOptions(options: any, advice: string, ...names: string[]): void;
/** @typedef {[accepted: string, test: (value: any) => boolean]} Type */
/** Of a job. It keeps the due time within 16 digits of microseconds. */
export const MAX_DELAY_SECONDS: 1000000000;
export function isObject(value: unknown): boolean;
/** @type {Type} */
export const TEXT: Type;
/** @type {Type} */
export const STRING: Type;
/** @type {Type} */
export const INDEX: Type;
/** @type {Type} */
export const SECONDS: Type;
/** @type {Type} */
export const JSON_SECONDS: Type;
/** @type {(least: number, most: number) => Type} */
export const within: (least: number, most: number) => Type;
/** @type {Type} */
export const PREFIX: Type;
export const OPTIONAL_PREFIX: Type;
export const NAMES: Type;
export const TAGS: Type;
export const TAG_CHANGES: Type;
export const TAG_FILTER: Type;
export const CONDITIONS: Type;
export const OPERATIONS: Type;
export const KEY_WRITES: Type;
export const NEW_ENTRIES: Type;
export const NEW_ENTRIES_OR_MESSAGES: Type;
/** @type {Type} */
export const FUNCTION: Type;
/** @type {Type} */
export const REASON: Type;
/** @type {Type} */
export const MESSAGE: Type;
/**
 * The type of every option. A null guard is rejected, because ignoring it would make the write unconditional.
 * @type {Record<string, Type>}
 */
export const OPTIONS: Record<string, Type>;
export type Type = [accepted: string, test: (value: any) => boolean];
