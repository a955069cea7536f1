/**
 * Waits until the reply is the current one, and returns false if it has ended instead. Throws Postponed if the job
 * before it may need this worker.
 * @param {import("./log.js").ReplyLog} reply @param {boolean} isQueued @param {AbortSignal} signal
 */
export function awaitTurn(reply: import("./log.js").ReplyLog, isQueued: boolean, signal: AbortSignal): Promise<boolean>;
