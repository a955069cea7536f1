// A lease from its grant to its end.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Client, Conflict, LeaseLost } from "raftd";
import { spoiling, startCluster, take, until } from "./cluster.js";

const { nodes, urls } = await startCluster();
const client = new Client(...urls);

test("it outlasts its ttl, and passes to the one who waits", async () => {
  const first = await client.lease("passed", { owner: "a", ttl: 10 });
  await client.put("bound", "", { endsWith: first });
  await assert.rejects(client.lease("passed", { wait: 11 }), { name: "LeaseHeld", owner: "a" });
  const waiting = [client.lease("passed", { wait: 30 }), client.holder("passed", { after: first.token, wait: 30 })];
  await first[Symbol.asyncDispose]();
  const [second, holder] = await Promise.all(waiting);
  assert.deepEqual(await take(client.holders("passed")), [holder]);
  await second.release();
  assert.deepEqual([holder.token, first.signal.aborted, await client.get("bound")], [second.token, false, null]);
  assert.equal(await client.holder("passed"), null);
  for (const lease of [first, first.claim]) await assert.rejects(client.put("late", "", { lease }), LeaseLost);
});

test("it ends with its last write, but only if that is done", async () => {
  const lease = await client.lease("ending");
  await client.transaction([{ key: "none", exists: true }], [], { lease: lease.ending });
  await assert.rejects(client.put("none", "", { expectedRevision: 1, lease: lease.ending }), Conflict);
  await assert.rejects(client.session("none").fork("other", { lease: lease.ending }));
  assert.ok(lease.isHeld && await client.holder("ending"));
  await client.put("last", "", { lease: lease.ending });
  assert.deepEqual([lease.isHeld, lease.signal.aborted, await client.holder("ending")], [false, false, null]);
});

test("a machine that has slept knows at once that it is lost", async (t) => {
  const lease = await client.lease("slept");
  t.after(() => lease.release());
  const later = Date.now() + 60_000;
  const clock = t.mock.method(Date, "now", () => later);
  assert.throws(() => lease.check(), LeaseLost);
  clock.mock.restore();
  await assert.rejects(client.put("slept", "", { lease }), LeaseLost);
});

test("a call that is aborted or times out gives back what it got", async () => {
  const caller = new AbortController();
  const aborted = new Client(await spoiling(urls[0], "PUT", () => caller.abort("enough")));
  const expected = { name: "AbortError", cause: "enough", outcomeUnknown: true };
  await assert.rejects(aborted.lease("given", { ttl: 600, signal: caller.signal }), expected);
  assert.equal(await client.holder("given"), null);
  const unanswered = new Client(await spoiling(urls[0], "PUT", () => {}), { timeout: 5 });
  await assert.rejects(unanswered.lease("given", { ttl: 600 }), { name: "Unavailable" });
  await until(async () => !await client.holder("given"));
});

test("releaseOn ends the wait, or the lease of a holder that never leaves its block", async () => {
  const [request, impatient, wait] = [new AbortController(), new AbortController(), new AbortController()];
  const lease = await client.lease("dropped", { ttl: 600, releaseOn: request.signal, signal: wait.signal });
  wait.abort();
  const waiting = client.lease("dropped", { wait: Infinity, releaseOn: impatient.signal });
  impatient.abort();
  await assert.rejects(waiting, { name: "AbortError" });
  assert.ok(lease.isHeld);
  request.abort("disconnected");
  assert.deepEqual([lease.signal.reason.name, lease.signal.reason.cause], ["LeaseLost", "disconnected"]);
  await until(async () => !await client.holder("dropped"));
});

test("its signal aborts when no node renews it", async () => {
  const { signal } = await new Client(urls[0]).lease("silent", { ttl: 6 });
  await nodes[0].without("SIGSTOP", () => once(signal, "abort"));
  assert.ok(signal.reason instanceof LeaseLost);
});
