/**
 * @param {string} subject @param {import("./wire.js").Answer} answer
 * @param {boolean} outcomeUnknown Whether an earlier attempt may have carried out the write.
 */
export function refusal(subject: string, { status, failure }: import("./wire.js").Answer, outcomeUnknown: boolean): errors.RaftdError;
import * as errors from "./errors.js";
