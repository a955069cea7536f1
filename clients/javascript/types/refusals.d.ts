/**
 * @param {string} subject @param {{ status: number, failure: any }} answer
 * @param {boolean} outcomeUnknown Whether an earlier attempt may have carried out the write.
 */
export function refusal(subject: string, { status, failure }: {
    status: number;
    failure: any;
}, outcomeUnknown: boolean): errors.RaftdError;
/** @param {string} subject @param {string | null} reason */
export function stopped(subject: string, reason: string | null): errors.Stopped & {
    reason: string | null;
};
import * as errors from "./errors.js";
