/**
 * @typedef {{ nodeId: string, reason: string | null, leftovers: string[] }} PurgeMember `leftovers` are directories that
 *   the operator must delete.
 */
/** The base class of raftd's errors. */
export class RaftdError extends Error {
    /**
     * @param {string} message
     * @param {{ outcomeUnknown?: boolean, code?: string, limit?: number, resource?: string, cause?: unknown }} [details]
     */
    constructor(message: string, details?: {
        outcomeUnknown?: boolean | undefined;
        code?: string | undefined;
        limit?: number | undefined;
        resource?: string | undefined;
        cause?: unknown;
    } | undefined);
    /** True if the write may have been applied. Read the current state before you retry. */
    outcomeUnknown: boolean;
    /** The server's error code, such as `no_space`. */
    code: string | undefined;
    /** The limit in bytes that the request exceeds, if the server has named one. */
    limit: number | undefined;
    /** The kind of rule that the token lacks: `kv`, `sessions`, `heaps` or `leases`. */
    resource: string | undefined;
}
/** A condition was not met. Nothing was changed. */
export class Conflict extends RaftdError {
    /** @type {import("./json.js").Integer | undefined} The log's revision if `ifRevision` failed; 0: no log. */
    revision: import("./json.js").Integer | undefined;
}
/**
 * A log is not at the expected revision, or no longer exists. Use it with `instanceof`: it matches each Conflict, NotFound
 * and LogReset for which Python raises SessionChanged.
 */
export class SessionChanged extends RaftdError {
    /** @type {import("./json.js").Integer} The log's current revision; 0: no log. */
    revision: import("./json.js").Integer;
}
/** Another owner holds the lease. */
export class LeaseHeld extends Conflict {
    owner: string;
}
/** The log is closed, so its entries are final. */
export class LogClosed extends Conflict {
}
/** The log is bound to a writer. Only that writer or its successor can append or truncate. */
export class LogHasWriter extends Conflict {
}
/** The lease has expired or was released. A write that depended on it changed nothing. */
export class LeaseLost extends RaftdError {
}
/** The requested object does not exist. */
export class NotFound extends RaftdError {
}
/** The cluster requires a token, or this token is invalid. */
export class Unauthorized extends RaftdError {
}
/** The token lacks the required permission. */
export class Forbidden extends RaftdError {
}
/** raftd rejected the request. A retry would fail too. */
export class InvalidRequest extends RaftdError {
}
/** No node completed the request within the timeout. */
export class Unavailable extends RaftdError {
}
/** No address of the client leads to raftd's client API. The message names the right address, if it is known. */
export class WrongAddress extends RaftdError {
}
/** The source of an upload changed while it was read, or returned different bytes for a retry. */
export class SourceChanged extends RaftdError {
}
/** The caller's signal aborted the call. Its reason is the `cause`. */
export class AbortError extends RaftdError {
}
/** The changes that a feed requested have been compacted. */
export class Compacted extends RaftdError {
    /** @type {import("./json.js").Integer} Read the current state, then watch from this revision. */
    revision: import("./json.js").Integer;
}
/** Someone other than its writer closed the log, so the reply is not complete. */
export class Stopped extends RaftdError {
    /** @type {string | null} The reason that was given to `stop`. */
    reason: string | null;
}
/** The job of a reply has nothing left to do. Do not retry it. */
export class ReplyEnded extends RaftdError {
    /** `complete`, `stopped`, `superseded`, `failed` or `gone`. */
    status: string;
    /** @type {string | null} */
    reason: string | null;
}
/** Throw it in the job of a reply to give readers its message as the reason. Of other errors they get the name. */
export class ReplyError extends Error {
}
/** Throw it in a job's handler to name the delay of the next attempt. It counts as a failure. */
export class RetryAfter extends Error {
    /** @param {number | string} seconds Also as in a `Retry-After` header. @param {string} [message] */
    constructor(seconds: number | string, message?: string | undefined);
    seconds: number;
}
/** The writer's lease ended before it closed the log. A successor may still continue it. */
export class WriterLost extends RaftdError {
}
/** The log was truncated, created again or restored. Discard its entries, and follow it from the start. */
export class LogReset extends RaftdError {
}
/** The follower's next entry was trimmed. */
export class LogTrimmed extends RaftdError {
    /** The index of the first entry that the log still has. */
    firstIndex: number;
}
/** An earlier attempt of the write was executed, and a purge has erased its result. Do not retry it. */
export class OutcomeErased extends RaftdError {
}
/** Some members have not erased the deleted data yet. */
export class PurgeIncomplete extends RaftdError {
    /** @type {PurgeMember[]} Those that are not done: `nodeId`, `reason` and `leftovers`. */
    members: PurgeMember[];
}
/**
 * `leftovers` are directories that
 *   the operator must delete.
 */
export type PurgeMember = {
    nodeId: string;
    reason: string | null;
    leftovers: string[];
};
