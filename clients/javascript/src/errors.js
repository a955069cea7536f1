// What can go wrong. Each message says what happened, to what, and what to do.

/** What all errors of raftd have in common. */
export class RaftdError extends Error {
  /** @param {string} message @param {{ outcomeUnknown?: boolean, code?: string, cause?: unknown }} [details] */
  constructor(message, details = {}) {
    super(message, details);
    this.name = new.target.name;
    /** True if a write may have happened. Read before you write again. */
    this.outcomeUnknown = details.outcomeUnknown ?? false;
    /** The node's name for the refusal, such as `no_space`. */
    this.code = details.code;
  }
}

/** A condition was not met. Nothing was changed. */
export class Conflict extends RaftdError {
  /** @type {import("./wire.js").Integer | undefined} After `ifRevision` failed: the log's, or 0 if there is no log. */
  revision;
}
/** Somebody else holds the lease. */
export class LeaseHeld extends Conflict {
  owner = "";
}
/** The lease has ended. A write that depended on it has changed nothing. */
export class LeaseLost extends RaftdError {}
/** What the request names does not exist. */
export class NotFound extends RaftdError {}
/** The cluster wants a token, or does not know this one. */
export class Unauthorized extends RaftdError {}
/** The token may not do this. */
export class Forbidden extends RaftdError {}
/** raftd would refuse this request again. */
export class InvalidRequest extends RaftdError {}
/** No node has carried out the request in time. */
export class Unavailable extends RaftdError {}
/** No address of the client leads to raftd's client API. The message names the right address, if it is known. */
export class WrongAddress extends RaftdError {}
/** The source of an upload changed while it was read, or gave other bytes for a retry. */
export class SourceChanged extends RaftdError {}
/** The caller's signal has ended the call. Its reason is the `cause`. */
export class AbortError extends RaftdError {}
/** The changes that a feed asks for are no longer kept. */
export class Compacted extends RaftdError {
  /** @type {import("./wire.js").Integer} Read what you need, then follow from this revision. */
  revision = 0;
}

// Minifiers rename classes, but not the keys of an object.
const CLASSES = {
  RaftdError,
  Conflict,
  LeaseHeld,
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
};
for (const [value, Class] of Object.entries(CLASSES)) Object.defineProperty(Class, "name", { value });
