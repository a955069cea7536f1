/** @param {any} members @returns {Entry} */
export function entryOf(members: any): Entry;
/** @param {NewEntry} entry @returns {EncodedEntry} */
export function encodeEntry({ id, data }: NewEntry): EncodedEntry;
/** @param {(NewEntry | object)[]} entries An object without `data` is the message itself. */
export function encodeAll(entries: (NewEntry | object)[]): EncodedEntry[];
/**
 * The body of a write. An entry that the server would reject as `data` is sent as `data_text`.
 * @param {EncodedEntry[]} entries @param {Changes} changes @param {object} [more] Further members.
 */
export function writeBody(entries: EncodedEntry[], { truncate, set, unset, ttl, keys }: Changes, more?: object | undefined): Uint8Array;
/** @param {any} members @returns {Written} */
export function writtenOf({ revision, epoch, next_index: nextIndex, created, changed_at }: any): Written;
export function dateOf(time?: string | null | undefined): Date | null;
export type Integer = import("../base/json.js").Integer;
/**
 * A step, or a message, which
 *   has `data` and an empty `code` and `outputHeap`.
 */
export type Entry = {
    index: number;
    code: string;
    inputHeap: string | null;
    outputHeap: string;
    outputFs: string | null;
    timestamp: Date;
    meta: Record<string, unknown> | null;
    id?: string;
    data?: any;
};
export type NewEntry = {
    id?: string;
    data: unknown;
};
export type EncodedEntry = {
    id?: string;
} & ReturnType<typeof encode>;
export type KeyWrite = {
    put: string;
    value: string | ArrayBufferView | ArrayBuffer;
} | {
    delete: string;
};
export type StateChange = {
    set?: Record<string, unknown>;
    unset?: string[];
};
export type Changes = StateChange & {
    truncate?: number;
    ttl?: number | null;
    keys?: KeyWrite[];
};
export type Written = {
    revision: Integer;
    epoch: Integer;
    nextIndex: number;
    created: boolean;
    changedAt: Date | null;
};
import { encode } from "../base/json.js";
