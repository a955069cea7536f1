// The client of raftd, a replicated store for AI agents.

export * from "./client/client.js";
export * from "./base/errors.js";
export { Feed } from "./watch/feed.js";
export { Follower } from "./logs/follower.js";
export { Heap } from "./heaps/heap.js";
export { Lease } from "./leases/lease.js";
export { NewJob } from "./replies/new-job.js";
export { FailedJob, Queue } from "./jobs/queue.js";
export { Job } from "./jobs/attempt.js";
export { Replies, Reply } from "./replies/reply.js";
export { Session } from "./logs/session.js";
export { Writer } from "./logs/writer.js";

/** @typedef {import("./watch/feed.js").Change} Change */
/** @typedef {import("./watch/feed.js").KeyChange} KeyChange */
/** @typedef {import("./logs/follower.js").StreamEntry} StreamEntry */
/** @typedef {import("./heaps/heap.js").HeapInfo} HeapInfo */
/** @typedef {import("./leases/lease.js").Holder} Holder */
/** @typedef {import("./jobs/queue.js").QueueStats} QueueStats */
/** @typedef {import("./logs/entries.js").Entry} Entry */
/** @typedef {import("./logs/entries.js").NewEntry} NewEntry */
/** @typedef {import("./logs/entries.js").Written} Written */
/** @typedef {import("./logs/summary.js").SessionInfo} SessionInfo */
/** @typedef {import("./logs/session.js").Transcript} Transcript */
/** @typedef {import("./core/transport.js").ClientOptions} ClientOptions */
