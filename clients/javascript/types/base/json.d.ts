/**
 * Integers beyond 2^53 become bigints.
 * @param {string} text @returns {any}
 */
export function parse(text: string): any;
/**
 * Like `parse`, and accepts NaN and Infinity as Python writes them. Text that is not JSON is returned as it is.
 * @param {string} text @returns {any}
 */
export function parseLeniently(text: string): any;
/**
 * Replaces every value of a parsed document in place, and returns the document.
 * @param {any} document @param {(value: any) => unknown} replace @returns {any}
 */
export function replaceValues(document: any, replace: (value: any) => unknown): any;
/**
 * JSON that takes a bigint.
 * @param {unknown} document
 */
export function stringify(document: unknown): string;
/**
 * Text from which `parseLeniently` restores every number, with the count of its values, and whether it is strict JSON
 * by the server's rules.
 * @param {unknown} document
 */
export function encode(document: unknown): {
    text: string;
    values: number;
    isStrict: boolean;
};
export function isJson(text: string): boolean;
export function isWellFormed(text: string): boolean;
/**
 * A revision or a token: a bigint only beyond 2^53.
 */
export type Integer = number | bigint;
