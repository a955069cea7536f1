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
export function infoOf(members: any): SessionInfo;
export type Integer = import("../base/json.js").Integer;
/**
 * The step from which a log was forked.
 */
export type Origin = {
    session: string;
    through: number;
};
export type Closure = {
    reason: string | null;
    stopped: boolean;
};
export type SessionInfo = {
    firstIndex: number;
    nextIndex: number;
    forkedFrom: Origin | null;
    revision: Integer;
    epoch: Integer;
    changedAt: Date | null;
    ttl: number | null;
    expiresIn: number | null;
    state: Record<string, any> | null;
    closed: Closure | null;
    writer: {
        token: Integer;
        lost: boolean;
    } | null;
    size: number | null;
};
