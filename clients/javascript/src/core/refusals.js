// The error for an answer that is final.

import * as errors from "../base/errors.js";

/** @type {Record<number, [typeof errors.RaftdError, string]>} */
const KINDS = {
  401: [errors.Unauthorized, "Pass a valid token to the client; `raftctl token list` lists the tokens."],
  403: [errors.Forbidden, "Create a token with this permission: see `raftctl token create`."],
  404: [errors.NotFound, "Check the name."],
  507: [errors.RaftdError, "Enlarge the nodes' disks, or remove files from them that are not raftd's."],
};
/** @type {[typeof errors.RaftdError, string]} Only here does a delete work. A full disk rejects it like any write. */
const QUOTA_EXCEEDED = [errors.RaftdError, "Delete data, or increase the cluster's capacity."];

/**
 * @param {string} subject @param {{ status: number, failure: any }} answer
 * @param {boolean} outcomeUnknown Whether the write may have been applied: by an earlier attempt, or behind a proxy.
 */
export function refusal(subject, { status, failure }, outcomeUnknown) {
  const { error, owner, revision, limit, resource } = failure;
  const code = typeof failure.code === "string" ? failure.code : undefined;
  const what = `${subject}: ${error}.`;
  if (code === "lease_held") return Object.assign(new errors.LeaseHeld(`${what} Wait for it.`, { code }), { owner });
  if (code === "lease_lost") {
    return new errors.LeaseLost(`${what} Stop the work: the next holder will resume it.`, { code });
  }
  if (code === "log_closed") return new errors.LogClosed(what, { code });
  if (code === "log_has_writer") return new errors.LogHasWriter(what, { code });
  if (code === "writer_lost") return new errors.WriterLost(what, { code });
  if (code === "log_reset") return new errors.LogReset(what, { code });
  if (code === "log_trimmed") {
    return Object.assign(new errors.LogTrimmed(what, { code }), { firstIndex: failure.first_index });
  }
  if (code === "outcome_erased") {
    return new errors.OutcomeErased(`${what} Do not retry: read the current state.`, { code, outcomeUnknown: true });
  }
  if (status === 410 && code) return Object.assign(new errors.Compacted(what, { code }), { revision });
  if ((status === 409 || status === 412) && outcomeUnknown && !code) {
    return new errors.Conflict(`${what} The write may have been applied: read before you retry.`, { outcomeUnknown });
  }
  if ((status === 409 || status === 412) && code !== "too_many_keys") {
    const conflict = new errors.Conflict(`${what} Nothing was changed: read the current state before you retry.`, {
      code,
    });
    if (code === "revision_mismatch" && revision !== undefined) conflict.revision = revision ?? 0;
    return conflict;
  }
  const [Kind, advice] = (code === "quota_exceeded" ? QUOTA_EXCEEDED : KINDS[status]) ??
    [errors.InvalidRequest, "Correct the request: a retry would be rejected too."];
  const doubt = outcomeUnknown ? " The write may have been applied." : "";
  return new Kind(`${what} ${advice}${doubt}`, { code, limit, resource, outcomeUnknown });
}

/**
 * A NotFound that is also a SessionChanged, for a write that needs an existing log.
 * @param {string} message @param {string} [code]
 */
export function logAbsent(message, code) {
  return Object.assign(new errors.NotFound(message, { code }), { revision: 0 });
}

/** @param {string} subject @param {string | null} reason */
export function stopped(subject, reason) {
  const message = `${subject}: it was stopped${reason === null ? "" : ` (${reason})`}.`;
  return Object.assign(new errors.Stopped(message, { code: "log_closed" }), { reason });
}
