/**
 * @param {string} subject @param {{ status: number, failure: any }} answer
 * @param {boolean} outcomeUnknown Whether the write may have been applied: by an earlier attempt, or behind a proxy.
 */
export function refusal(subject: string, { status, failure }: {
    status: number;
    failure: any;
}, outcomeUnknown: boolean): errors.RaftdError;
/**
 * A NotFound that is also a SessionChanged, for a write that needs an existing log.
 * @param {string} message @param {string} [code]
 */
export function logAbsent(message: string, code?: string | undefined): errors.NotFound & {
    revision: number;
};
/** @param {string} subject @param {string | null} reason */
export function stopped(subject: string, reason: string | null): errors.Stopped & {
    reason: string | null;
};
import * as errors from "../base/errors.js";
