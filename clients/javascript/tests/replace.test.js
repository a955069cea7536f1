// Writes whose entries exceed one request.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { CHAT, said } from "./claude-contracts.js";
import { pass, proxy, startCluster, take } from "./cluster.js";

const { urls } = await startCluster("--max-append-size=256KiB");
const connect = (...addresses) => new Client(...addresses, { timeout: 50 });
const client = connect(...urls);
const numbered = (length, text = "") => Array.from({ length }, (_, number) => ({ number, text }));
const OLD = numbered(3, "old");
const MANY = numbered(2500);
const TRANSCRIPT = said(...MANY.map(({ number }) => `${number}`));
const dataOf = async (log) => (await log.read()).entries.map(({ data }) => data);

let logs = 0;
async function oldLog() {
  const log = client.session(`replace/${logs++}/`);
  await log.write({ append: OLD, set: { title: "Trip" }, ttl: 3600 });
  return log;
}

/** A client whose first staged part is followed by the action. */
async function interfering(action) {
  const actions = [action];
  const url = await proxy(urls[0], async (request, ...rest) => {
    if (request.url.endsWith("/stage")) await actions.pop()?.();
    pass(request, ...rest);
  });
  return connect(url);
}

test("a replacement keeps the prefix, the state and the TTL", async () => {
  for (const entries of [[], numbered(1), MANY, numbered(9, "x".repeat(100_000))]) {
    for (const start of [undefined, 2, 9]) {
      const log = await oldLog();
      await log.replace(entries, { start });
      const { state, ttl } = await log.info();
      assert.deepEqual([await dataOf(log), state.title, ttl], [
        [...OLD.slice(0, start ?? 0), ...entries],
        "Trip",
        3600,
      ]);
    }
  }
});

test("a feed reports it as one change", async () => {
  const log = await oldLog();
  const { revision } = await log.replace(MANY, { start: 1 });
  const [first, { id: _, ...second }] = await take(
    client.feed({ sessions: log.name, expand: false, fromRevision: revision }),
    2,
  );
  assert.equal(first.type, "session_truncate");
  assert.deepEqual(second, { type: "session_extend", session: log.name, firstIndex: 1, nextIndex: 2501, revision });
});

test("a failure leaves the history intact", async () => {
  const log = await oldLog();
  await assert.rejects(log.replace([...MANY, { text: "x".repeat(300_000) }]), {
    message: /max-append-size/,
    limit: 256 << 10,
  });
  const stop = new AbortController();
  const aborted = (await interfering(() => stop.abort())).session(log.name);
  await assert.rejects(aborted.replace(MANY, { signal: stop.signal }), { name: "AbortError" });
  const overtaken = (await interfering(() => log.write({ set: { title: "Other" } }))).session(log.name);
  await assert.rejects(overtaken.replace(MANY, { ifRevision: (await log.info()).revision }), { name: "Conflict" });
  assert.deepEqual(await dataOf(log), OLD);
  const deleted = (await interfering(() => log.delete())).session(log.name);
  await assert.rejects(deleted.replace(MANY, { ifExists: true }), { name: "Conflict", revision: 0 });
});

test("it starts again if the log ends elsewhere", async () => {
  const log = await oldLog();
  await (await interfering(() => log.pop())).session(log.name).replace(MANY, { start: 3 });
  assert.deepEqual(await dataOf(log), [...OLD.slice(0, 2), ...MANY]);
});

test("a fork of a Claude transcript is one change", async () => {
  const store = new RaftdSessionStore(client, { prefix: "fork/" });
  await store.append(CHAT, TRANSCRIPT);
  const [{ revision, epoch }] = await take(client.sessionDetails("fork/"));
  assert.deepEqual([await store.load(CHAT), revision], [TRANSCRIPT, epoch]);
});
