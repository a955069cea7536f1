// The error for an answer that is final.

import * as errors from "./errors.js";

/** @type {Record<number, [typeof errors.RaftdError, string]>} */
const KINDS = {
  401: [errors.Unauthorized, "Pass a valid token to the client; `raftctl token list` lists the tokens."],
  403: [errors.Forbidden, "Create a token with this permission: see `raftctl token create`."],
  404: [errors.NotFound, "Check the name."],
  507: [errors.RaftdError, "Delete data, or increase the cluster's capacity."],
};

/**
 * @param {string} subject @param {import("./wire.js").Answer} answer
 * @param {boolean} outcomeUnknown Whether an earlier attempt may have carried out the write.
 */
export function refusal(subject, { status, failure }, outcomeUnknown) {
  const { error, code, owner, revision } = failure;
  const what = `${subject}: ${error}.`;
  if (code === "lease_held") return Object.assign(new errors.LeaseHeld(`${what} Wait for it.`, { code }), { owner });
  if (code === "lease_lost") {
    return new errors.LeaseLost(`${what} Stop the work: the next holder will resume it.`, { code });
  }
  if (status === 410) return Object.assign(new errors.Compacted(what, { code }), { revision });
  if ((status === 409 || status === 412) && code !== "too_many_keys") {
    const conflict = new errors.Conflict(`${what} Nothing was changed: read the current state before you retry.`, {
      code,
    });
    if (code === "revision_mismatch" && revision !== undefined) conflict.revision = revision ?? 0;
    return conflict;
  }
  const [Kind, advice] = KINDS[status] ??
    [errors.InvalidRequest, "Correct the request: a retry would be rejected too."];
  const doubt = outcomeUnknown ? " An earlier attempt may have been applied." : "";
  return new Kind(`${what} ${advice}${doubt}`, { code, outcomeUnknown });
}
