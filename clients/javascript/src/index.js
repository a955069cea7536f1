// The client of raftd, a replicated store for AI agents.

export * from "./client.js";
export * from "./errors.js";
export { Feed } from "./feed.js";
export { Follower } from "./follower.js";
export { Heap } from "./heap.js";
export { Lease } from "./lease.js";
export { NewJob } from "./new-job.js";
export { FailedJob, Queue } from "./queue.js";
export { Job } from "./queue-attempt.js";
export { Replies, Reply } from "./reply.js";
export { Session } from "./session.js";
export { Writer } from "./writer.js";

/** @typedef {import("./feed.js").Change} Change */
/** @typedef {import("./feed.js").KeyChange} KeyChange */
/** @typedef {import("./follower.js").StreamEntry} StreamEntry */
/** @typedef {import("./heap.js").HeapInfo} HeapInfo */
/** @typedef {import("./lease.js").Holder} Holder */
/** @typedef {import("./queue.js").QueueStats} QueueStats */
/** @typedef {import("./entries.js").Entry} Entry */
/** @typedef {import("./entries.js").NewEntry} NewEntry */
/** @typedef {import("./entries.js").Written} Written */
/** @typedef {import("./summary.js").SessionInfo} SessionInfo */
/** @typedef {import("./session.js").Transcript} Transcript */
/** @typedef {import("./transport.js").ClientOptions} ClientOptions */
