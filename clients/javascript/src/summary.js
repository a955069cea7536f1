// The summary of a session log.

import { dateOf } from "./entries.js";

/** @param {any} members @returns {import("./session.js").SessionInfo} */
export function infoOf(members) {
  return {
    firstIndex: members.first_index,
    nextIndex: members.next_index,
    forkedFrom: members.forked_from,
    revision: members.revision,
    epoch: members.epoch,
    changedAt: dateOf(members.changed_at),
    ttl: members.ttl ?? null,
    expiresIn: members.expires_in ?? null,
    state: members.state ?? null,
    closed: members.closed ?? null,
    writer: members.writer ?? null,
    size: members.size ?? null,
  };
}
