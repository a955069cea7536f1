// The summary of a session log.

import { dateOf } from "./entries.js";

/** @typedef {import("../base/json.js").Integer} Integer */
/** @typedef {{ session: string, through: number }} Origin The step from which a log was forked. */
/** @typedef {{ reason: string | null, stopped: boolean }} Closure */
/**
 * @typedef {{ firstIndex: number, nextIndex: number, forkedFrom: Origin | null, revision: Integer, epoch: Integer,
 *   changedAt: Date | null, ttl: number | null, expiresIn: number | null,
 *   state: Record<string, any> | null, closed: Closure | null,
 *   writer: { token: Integer, lost: boolean } | null, size: number | null }} SessionInfo
 */

/** @param {any} members @returns {SessionInfo} */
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
