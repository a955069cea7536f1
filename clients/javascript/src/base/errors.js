// What can go wrong. Each message says what happened, to what, and what to do.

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
  constructor(message, details = {}) {
    super(message, details);
    this.name = new.target.name;
    /** True if the write may have been applied. Read the current state before you retry. */
    this.outcomeUnknown = details.outcomeUnknown ?? false;
    /** The server's error code, such as `no_space`. */
    this.code = details.code;
    /** The limit in bytes that the request exceeds, if the server has named one. */
    this.limit = details.limit;
    /** The kind of rule that the token lacks: `kv`, `sessions`, `heaps` or `leases`. */
    this.resource = details.resource;
  }
}

/** A condition was not met. Nothing was changed. */
export class Conflict extends RaftdError {
  /** @type {import("./json.js").Integer | undefined} The log's revision if `ifRevision` failed; 0: no log. */
  revision;
}
/**
 * A log is not at the expected revision, or no longer exists. Use it with `instanceof`: it matches each Conflict, NotFound
 * and LogReset for which Python raises SessionChanged.
 */
export class SessionChanged extends RaftdError {
  /** @type {import("./json.js").Integer} The log's current revision; 0: no log. */
  revision = 0;

  /** @param {any} error */
  static [Symbol.hasInstance](error) {
    return error instanceof RaftdError && !(error instanceof Compacted) && Reflect.get(error, "revision") !== undefined;
  }
}
/** Another owner holds the lease. */
export class LeaseHeld extends Conflict {
  owner = "";
}
/** The log is closed, so its entries are final. */
export class LogClosed extends Conflict {}
/** The log is bound to a writer. Only that writer or its successor can append or truncate. */
export class LogHasWriter extends Conflict {}
/** The lease has expired or was released. A write that depended on it changed nothing. */
export class LeaseLost extends RaftdError {}
/** The requested object does not exist. */
export class NotFound extends RaftdError {}
/** The cluster requires a token, or this token is invalid. */
export class Unauthorized extends RaftdError {}
/** The token lacks the required permission. */
export class Forbidden extends RaftdError {}
/** raftd rejected the request. A retry would fail too. */
export class InvalidRequest extends RaftdError {}
/** No node completed the request within the timeout. */
export class Unavailable extends RaftdError {}
/** No address of the client leads to raftd's client API. The message names the right address, if it is known. */
export class WrongAddress extends RaftdError {}
/** The source of an upload changed while it was read, or returned different bytes for a retry. */
export class SourceChanged extends RaftdError {}
/** The caller's signal aborted the call. Its reason is the `cause`. */
export class AbortError extends RaftdError {}
/** The changes that a feed requested have been compacted. */
export class Compacted extends RaftdError {
  /** @type {import("./json.js").Integer} Read the current state, then watch from this revision. */
  revision = 0;
}
/** Someone other than its writer closed the log, so the reply is not complete. */
export class Stopped extends RaftdError {
  /** @type {string | null} The reason that was given to `stop`. */
  reason = null;
}
/** The job of a reply has nothing left to do. Do not retry it. */
export class ReplyEnded extends RaftdError {
  /** `complete`, `stopped`, `superseded`, `failed` or `gone`. */
  status = "gone";
  /** @type {string | null} */
  reason = null;
}
/** Throw it in the job of a reply to give readers its message as the reason. Of other errors they get the name. */
export class ReplyError extends Error {
  name = "ReplyError";
}
/** Throw it in a job's handler to name the delay of the next attempt. It counts as a failure. */
export class RetryAfter extends Error {
  name = "RetryAfter";

  /** @param {number | string} seconds Also as in a `Retry-After` header. @param {string} [message] */
  constructor(seconds, message = `retry after ${seconds} s`) {
    super(message);
    this.seconds = Number(String(seconds).trim() || NaN);
    if (!(this.seconds >= 0 && this.seconds <= 1e9)) {
      throw new RangeError(`the delay of RetryAfter must be 0 to 1,000,000,000 seconds, not ${seconds}`);
    }
  }
}
/** The writer's lease ended before it closed the log. A successor may still continue it. */
export class WriterLost extends RaftdError {}
/** The log was truncated, created again or restored. Discard its entries, and follow it from the start. */
export class LogReset extends RaftdError {}
/** The follower's next entry was trimmed. */
export class LogTrimmed extends RaftdError {
  /** The index of the first entry that the log still has. */
  firstIndex = 0;
}
/** An earlier attempt of the write was executed, and a purge has erased its result. Do not retry it. */
export class OutcomeErased extends RaftdError {}
/** Some members have not erased the deleted data yet. */
export class PurgeIncomplete extends RaftdError {
  /** @type {PurgeMember[]} Those that are not done: `nodeId`, `reason` and `leftovers`. */
  members = [];
}

// Minifiers rename classes, but not the keys of an object.
const CLASSES = {
  RaftdError,
  Conflict,
  SessionChanged,
  LeaseHeld,
  LogClosed,
  LogHasWriter,
  LeaseLost,
  NotFound,
  Unauthorized,
  Forbidden,
  InvalidRequest,
  Unavailable,
  WrongAddress,
  SourceChanged,
  AbortError,
  Compacted,
  Stopped,
  ReplyEnded,
  ReplyError,
  RetryAfter,
  WriterLost,
  LogReset,
  LogTrimmed,
  OutcomeErased,
  PurgeIncomplete,
};
for (const [value, Class] of Object.entries(CLASSES)) Object.defineProperty(Class, "name", { value });
