// Job queues. clients/python/tests/jobs runs these workers under faults, beside Python's.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import process from "node:process";
import { test } from "node:test";
import { Client, Conflict, InvalidRequest, LeaseLost, ReplyError, Unavailable } from "raftd";
import { startCluster, take, until } from "./cluster.js";

const LONG = 600;
const { urls } = await startCluster();
const client = new Client(...urls, { timeout: 50 });
const newQueue = () => client.queue(randomUUID());
const keysOf = async (queue, prefix = "") =>
  (await take(client.list(`queues/${queue.name}/${prefix}`))).map(({ key }) => key);
process.removeAllListeners("warning");

/** Runs a worker until the action ends. */
async function working(queue, handler, options, action) {
  const stop = new AbortController();
  const worker = queue.work(handler, { leaseTtl: LONG, backoff: 0, grace: 0, ...options, signal: stop.signal });
  try {
    await Promise.race([worker, action()]);
  } finally {
    stop.abort();
    await worker;
  }
}

/** Works until only failed jobs are left. Returns the attempts. */
async function runAll(queue, action = () => {}, options = {}) {
  const jobs = [];
  const count = async (state) => (await take(client.list(`queues/${queue.name}/${state}/`), 10)).length;
  const isDrained = async () => await count("failed") === await count("jobs");
  await working(queue, (job) => (jobs.push(job), action(job)), { grace: LONG, ...options }, () => until(isDrained));
  return jobs;
}

test("jobs run once, oldest first, and leave nothing", async () => {
  const queue = newQueue();
  const ids = ["10", "9", "..", "a/b", "😀".repeat(128)];
  for (const id of ids) {
    assert.deepEqual([await queue.add({ big: 2n ** 70n }, { id }), await queue.add(0, { id })], [true, false]);
  }
  assert.equal((await queue.stats()).waiting, ids.length);
  const jobs = await runAll(queue, undefined, { concurrency: 1 });
  assert.deepEqual(jobs.map(({ id, data, attempt }) => [id, data.big, attempt]), ids.map((id) => [id, 2n ** 70n, 1]));
  assert.throws(() => jobs[0].lease, LeaseLost);
  assert.deepEqual([await keysOf(queue), await take(client.holders(`queues/${queue.name}/`))], [[], []]);
  assert.deepEqual(await queue.stats(), { waiting: 0, delayed: 0, running: 0, failed: 0, workers: 0, oldestAge: null });
});

test("a backlog larger than a page runs in order", async () => {
  const queue = newQueue();
  await Promise.all(Array.from({ length: 600 }, (_, number) => queue.add(number, { id: `j${number}` })));
  const jobs = await runAll(queue);
  assert.equal(new Set(jobs.map(({ id }) => id)).size, 600);
  assert.ok(jobs.every(({ data }, place) => Math.abs(data - place) < 200));
});

test("bad input changes nothing", async () => {
  const queue = newQueue();
  const calls = [
    ...["", "x".repeat(513), "\ud800", 7].map((id) => () => queue.add(1, { id })),
    ...[-1, NaN, Infinity, "1"].map((delay) => () => queue.add(1, { delay })),
    ...[NaN, undefined, new Map(), "x".repeat(2 ** 20)].map((data) => () => queue.add(data)),
    ...["", "a/b", null].map((name) => () => client.queue(name)),
    ...[{ concurrency: 0 }, { attempts: 1.5 }, { leaseTtl: 1e6 }].map((options) => () => queue.work(() => {}, options)),
    () => queue.add(1, { ifRevision: 0 }),
    () => queue.remove(""),
    () => client.session(queue.name).reply("r").start({ job: queue.job(1), logTtl: 0.5 }),
  ];
  const isRejection = (error) => [TypeError, RangeError, InvalidRequest].some((kind) => error instanceof kind);
  for (const call of calls) await assert.rejects(async () => await call(), isRejection);
  assert.deepEqual(await keysOf(queue), []);
});

test("failed and damaged jobs are set aside, and can be retried, deleted or replaced", async () => {
  const queue = newQueue();
  const errors = { again: new TypeError("no"), final: new ReplyError("No credit"), odd: Object.create(null) };
  for (const id of [...Object.keys(errors), "torn"]) await queue.add(id, { id });
  await client.put(`queues/${queue.name}/jobs/torn`, new Uint8Array([0xff]));
  const damaged = String.raw`{"reply": {"conversation": "\ud800", "id": "r", "framework": false}, "worker": "\u0000"}`;
  await client.put(`queues/${queue.name}/jobs/unknown`, damaged);
  await client.put(`queues/${queue.name}/live/running/unknown`, damaged);
  await runAll(queue, (job) => Promise.reject(errors[job.id]), { attempts: 2 });
  const failed = await take(queue.failed());
  assert.deepEqual(failed.map(({ data, attempts, reason }) => [data, attempts, reason]), [
    ["again", 2, "TypeError: no"],
    ["final", 1, "ReplyError: No credit"],
    ["odd", 2, "a value without a description was thrown"],
    [null, 0, "the job cannot be decoded"],
    [null, 1, "the job cannot be decoded"],
  ]);
  const [again, final, odd, torn] = failed;
  assert.ok(
    await again.retry() && await final.delete() && await torn.delete() && await queue.add("new", { id: "odd" }),
  );
  assert.equal(await again.retry() || await odd.delete(), false);
  assert.deepEqual((await runAll(queue)).map(({ data, attempt }) => `${data} ${attempt}`).sort(), ["again 1", "new 1"]);
});

test("an outage in a handler uses no attempt", async () => {
  const queue = newQueue();
  const errors = [new Error("wrapped", { cause: new Unavailable("no node") })];
  await queue.add(null);
  const jobs = await runAll(queue, () => errors.length > 0 && Promise.reject(errors.pop()), { attempts: 1 });
  assert.deepEqual(jobs.map(({ attempt }) => attempt), [1, 1]);
});

test("removal erases a user, and waits for the handlers", async () => {
  const queue = newQueue();
  const ending = new AbortController();
  let running;
  const handle = async (job) => {
    running = job;
    await Promise.all([once(job.signal, "abort"), once(ending.signal, "abort")]);
  };
  await queue.add(null, { id: "ada/running" });
  await working(queue, handle, { concurrency: 1, leaseTtl: 4 }, async () => {
    await until(() => running);
    await Promise.all(
      Array.from({ length: 150 }, (_, at) => queue.add(null, { id: `ada/${at}`, delay: at % 2 * LONG })),
    );
    await queue.add(null, { id: "adam/kept", delay: LONG });
    await assert.rejects(queue.remove("ada/", { wait: 0.2 }), Conflict);
    ending.abort();
    assert.equal(await queue.remove("ada/"), 0);
    assert.deepEqual((await keysOf(queue)).filter((key) => key.includes("ada/")), []);
  });
  assert.equal(await queue.remove("adam/"), 1);
});

test("a reply waits for its job, and fails with the last attempt", async () => {
  const queue = newQueue();
  const reply = client.session(queue.name).reply("r");
  for (const _ of "12") {
    await reply.start({ append: [{ data: "Hi" }], job: queue.job(null), timeout: 0.01, logTtl: LONG });
  }
  assert.doesNotMatch((await take(reply.events(null, { duration: 0.5 }))).join(""), /event: end/);
  const jobs = await runAll(queue, () => reply.run(() => Promise.reject(new TypeError("secret"))), { attempts: 2 });
  assert.deepEqual(jobs.map(({ id, replyId }) => [id, replyId]), [[reply.name, "r"], [reply.name, "r"]]);
  assert.deepEqual(await reply.read(), { status: "failed", reason: "TypeError", text: "" });
  assert.equal((await client.session(reply.name).info()).ttl, LONG);
});
