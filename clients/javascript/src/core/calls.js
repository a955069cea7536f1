// The options that each public call reads. `options.js` enforces this table.

import { INDEX, KEY_WRITES, MAX_DELAY_SECONDS, TEXT, within } from "./arguments.js";

/**
 * @typedef {object} Call
 * @property {string[]} names The options that it reads. `ifRevision` includes its other name, `expectedRevision`.
 * @property {Record<string, import("./arguments.js").Type>} [types] Those that differ from the option's usual type.
 * @property {boolean} [isWrite] Only a read accepts a `lease` or `idempotencyKey` that is not in `names`.
 * @property {boolean} [neverCreates] It does nothing to an absent target, so it honours `ifExists` without reading it.
 * @property {string} [advice] What to use instead of a rejected condition. By default, its own conditions.
 */

/** The traits of a call that acquires or releases a lease. */
export const LOCK = { isWrite: true };

/** @type {(...names: string[]) => Call} */
const read = (...names) => ({ names: [...names, "signal"] });
/** @type {(...names: string[]) => Call} */
const basicWrite = (...names) => ({ ...read(...names), isWrite: true });
/** @type {(...names: string[]) => Call} */
const write = (...names) => basicWrite(...names, "lease", "idempotencyKey");
/** @type {(...names: string[]) => Call} */
const swap = (...names) => write(...names, "ifRevision");
/** @type {(call: Call) => Call} */
const ofExisting = (call) => ({ ...call, neverCreates: true });
/** @type {(call: Call) => Call} */
const withKeys = (call) => ({ ...call, types: { ...call.types, keys: KEY_WRITES } });

/** @type {import("./arguments.js").Type} */
const CHECKED_BY_CALL = ["any value", () => true];
const LOG_CHANGES = ["truncate", "set", "unset", "ttl", "keys", "ifRevision", "ifExists"];

export const CALLS = {
  "Client.get": read(),
  "Client.put": swap("ttl", "endsWith"),
  "Client.delete": ofExisting(swap()),
  "Client.deletePrefix": ofExisting(write()),
  "Client.list": read("limitPerPage"),
  "Client.transaction": { ...write("otherwise", "ttl", "endsWith"), advice: "use its conditions, or lease" },
  "Client.watch": read("fromRevision", "after"),
  "Client.feed": read("keys", "sessions", "session", "heaps", "fromRevision", "after", "expand"),
  "Client.lease": basicWrite("owner", "ttl", "value", "wait", "releaseOn"),
  "Client.holder": read("after", "wait"),
  "Client.holders": read(),
  "Client.sessions": read("order"),
  "Client.sessionDetails": read("order", "state"),
  "Client.searchSessions": read("match"),
  "Client.deleteSessions": ofExisting(write()),
  "Client.heaps": read(),
  "Client.taggedHeaps": read("prefix"),
  "Client.purge": ofExisting(basicWrite("timeout")),

  "Session.append": write("inputHeap", "outputFs", "meta", "tags", "expectedHead", "expectedIndex"),
  "Session.appendMessage": withKeys(write("id", ...LOG_CHANGES, "close")),
  "Session.write": withKeys(write("append", ...LOG_CHANGES, "close")),
  "Session.replace": { ...basicWrite("start", "ifRevision", "ifExists", "lease"), types: { start: INDEX } },
  "Session.appendNew": withKeys(basicWrite("set", "unset", "update", "ttl", "keys", "ifExists", "lease")),
  "Session.read": read("last", "emptyIfAbsent"),
  "Session.follow": { ...read("after", "wait"), types: { after: CHECKED_BY_CALL } },
  "Session.writer": basicWrite("ttl", "leaseTtl", "takeOver", "ifExists", "wait", "interval"),
  "Session.stop": ofExisting(write()),
  "Session.close": ofExisting(write()),
  "Session.pop": ofExisting(basicWrite("ifRevision", "lease")),
  "Session.renew": ofExisting(write()),
  "Session.entries": read("startAfter", "newestFirst", "contains"),
  "Session.latest": read(),
  "Session.info": read(),
  "Session.fork": ofExisting(write("through")),
  "Session.trim": ofExisting(write()),
  "Session.delete": ofExisting(swap()),

  "Heap.write": swap("type"),
  "Heap.compose": swap(),
  "Heap.info": read(),
  "Heap.stream": read("start", "end"),
  "Heap.read": read("start", "end"),
  "Heap.delete": ofExisting(swap()),
  "Heap.tags": read(),
  "Heap.replaceTags": write(),
  "Heap.mergeTags": write(),

  "Reply.start": withKeys({
    names: ["append", ...LOG_CHANGES, "job", "keepPartial", "timeout", "logTtl"],
    types: { job: CHECKED_BY_CALL },
    isWrite: true,
  }),
  "Reply.events": { ...read("duration", "format"), types: { format: CHECKED_BY_CALL } },
  "Reply.run": ofExisting(basicWrite("leaseTtl", "wait")),

  "Queue.add": basicWrite("id", "delay", "replace", "lease"),
  "Queue.job": { names: ["id", "delay"], isWrite: true },
  "Queue.work": {
    ...basicWrite("concurrency", "attempts", "leaseTtl", "backoff", "grace", "timeout", "untilEmpty"),
    types: { leaseTtl: within(1, MAX_DELAY_SECONDS), timeout: within(0.001, Infinity) },
  },
  "Queue.stats": read(),
  "Queue.failed": read(),
  "Queue.cancel": ofExisting(basicWrite()),
  "Queue.remove": ofExisting(basicWrite("wait")),

  "new RaftdSessionStore": {
    names: ["prefix", "ttl", "foldSessionSummary", "lease"],
    types: { prefix: TEXT },
    isWrite: true,
  },
  "RaftdSessionStore.exclusive": basicWrite("wait", "leaseTtl", "owner", "releaseOn"),
  "UserData.conversations": read("limit", "after"),
  "UserData.search": read("limit", "after", "match"),
  "UserData.setTitle": ofExisting(basicWrite("lease")),
  "UserData.delete": ofExisting(basicWrite("lease")),
};
