// An application that blocks its event loop. Each request needs a new connection with TLS, which takes several turns.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import https from "node:https";
import { tmpdir } from "node:os";
import { env } from "node:process";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Client, LeaseLost } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { serve, startNodes, take, until } from "./cluster.js";
import { dataOf, range } from "./streams.js";

const TTL = 6;
const file = `${tmpdir()}/cluster.pem`;
execFileSync(`${env.RAFTD_BIN_DIR}/raftctl`, ["cert", "new", file], { stdio: "pipe" });
const authority = readFileSync(file, "utf8");
const urls = startNodes(`--cluster-ca=${file}`, "--http-cert=auto").map(({ url }) => url.replace("http:", "https:"));
https.globalAgent = new https.Agent({ keepAlive: false });
const client = new Client(...urls, { authority, timeout: 30 });
await until(() => client.session("ready").writer(() => true).catch(() => false));

const block = (seconds) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, seconds * 1000);

/** Blocks in each turn of the event loop until the promise settles. */
async function blockedDuring(seconds, promise) {
  let isSettled = false;
  const settled = promise.finally(() => isSettled = true).catch(() => {});
  for (await nextTurn(); !isSettled; await nextTurn()) block(seconds);
  await settled;
  return await promise;
}

test("leases survive pauses of half their TTL, from their acquisition on", async () => {
  const store = new RaftdSessionStore(client);
  const acquiring = [
    client.lease("paused", { ttl: TTL }),
    store.exclusive({ projectKey: "p", sessionId: "s" }, { leaseTtl: TTL }),
  ];
  const [lease, run] = await blockedDuring(TTL / 2, Promise.all(acquiring));
  for (const each of [lease, run.lease]) await client.put("paused", "", { lease: each });
  assert.equal(run.signal.aborted, false);
  await Promise.all([lease.release(), run.release()]);
});

test("a writer survives a loop that awaits only its writes, and stores them meanwhile", async () => {
  for (const [pause, count] of [[TTL / 20, 25], [TTL / 2, 3]]) {
    const log = client.session(`reply-${count}`);
    await log.writer(async (reply) => {
      for (const token of range(count)) {
        block(pause);
        await reply.write(token);
      }
    }, { leaseTtl: TTL });
    const entries = await take(log.follow());
    assert.deepEqual(dataOf(entries), range(count));
    if (count > 3) assert.ok(new Set(entries.map(({ timestamp }) => Number(timestamp))).size > 2);
  }
});

test("a pause longer than the TTL loses the lease", async () => {
  const lease = await client.lease("hung", { ttl: 2 });
  const lost = lease.signal.aborted || once(lease.signal, "abort");
  block(2.1);
  await lost;
  assert.throws(() => lease.check(), LeaseLost);
});

test("pauses do not count towards a call's timeout", async () => {
  const impatient = new Client(urls[0], { authority, timeout: 2 });
  const revision = await blockedDuring(2.1, impatient.put("waited", "1"));
  assert.equal((await client.get("waited")).revision, revision);
});

test("a call retries if its connection broke during a pause", async () => {
  let attempts = 0;
  const url = await serve((request, response) => {
    if (attempts++ > 0) return response.end('{"revision":7}');
    block(2.1);
    request.socket.destroy();
  });
  assert.equal(await new Client(url, { timeout: 2 }).put("key", ""), 7);
});

test("a write is not retried after a pause that may outlast its idempotency key", async (t) => {
  let attempts = 0;
  const url = await serve((request) => {
    attempts++;
    const now = performance.now.bind(performance);
    t.mock.method(performance, "now", () => now() + 60_000);
    request.socket.destroy();
  });
  await assert.rejects(new Client(url).put("key", ""), { name: "Unavailable", outcomeUnknown: true });
  assert.equal(attempts, 1);
});

test("a call to an unreachable node still times out", async () => {
  const unreachable = new Client(await serve(() => {}), { timeout: 0.5 });
  await assert.rejects(blockedDuring(0.2, unreachable.get("key")), { name: "Unavailable" });
});
