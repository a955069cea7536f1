// Job queues. clients/python/tests/jobs runs these workers under faults, beside Python's.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, Conflict, InvalidRequest, LeaseLost, ReplyEnded, ReplyError, RetryAfter, Unavailable } from "raftd";
import { pass, proxy, serve, startCluster, take, until } from "./cluster.js";
import { LONG, runAll, warnings, working } from "./workers.js";

const { urls } = await startCluster();
const client = new Client(...urls, { timeout: 50 });
const newQueue = () => client.queue(randomUUID());
const keysOf = async (queue, prefix = "") =>
  (await take(client.list(`queues/${queue.name}/${prefix}`))).map(({ key }) => key);
const reasonsOf = async (queue) => (await take(queue.failed())).map(({ reason }) => reason);

test("jobs run once, oldest first, and leave nothing", async () => {
  const queue = newQueue();
  const ids = ["10", "9", "..", "a/b", "😀".repeat(128)];
  for (const id of ids) {
    assert.deepEqual([await queue.add({ big: 2n ** 70n }, { id }), await queue.add(0, { id })], [true, false]);
  }
  assert.equal((await queue.stats()).waiting, ids.length);
  const jobs = await runAll(queue, undefined, { concurrency: 1 });
  assert.deepEqual(jobs.map(({ id, data, attempt }) => [id, data.big, attempt]), ids.map((id) => [id, 2n ** 70n, 1]));
  assert.throws(() => jobs[0].lease.check(), LeaseLost);
  assert.deepEqual([jobs[0].signal.aborted, jobs[0].lease.isHeld], [false, false]);
  assert.deepEqual([await keysOf(queue), await take(client.holders(`queues/${queue.name}/`))], [[], []]);
  assert.deepEqual(await queue.stats(), { waiting: 0, delayed: 0, running: 0, failed: 0, workers: 0, oldestAge: null });
});

test("any JSON value arrives unchanged", async () => {
  const queue = newQueue();
  const deep = Array.from({ length: 200 }).reduce((inner) => [inner], 0);
  const values = [null, "\ud800\0NaN", deep, 1e300, -(2n ** 70n), 0.1, { "": {} }, "x".repeat(2 ** 20 - 20)];
  for (const value of values) await queue.add(value);
  assert.deepEqual((await runAll(queue, undefined, { concurrency: 1 })).map(({ data }) => data), values);
});

test("a backlog runs in order, within the concurrency, and several jobs share a request", async () => {
  const queue = newQueue();
  const jobs = Array.from({ length: 1000 }, (_, number) => ({ id: `${number}`.padStart(4, "0"), data: number }));
  const headers = { "Content-Type": "application/json" };
  await fetch(`${urls[0]}/v1/queues/${queue.name}/jobs`, { method: "POST", headers, body: JSON.stringify({ jobs }) });
  let writes = 0;
  const url = await proxy(urls[0], (...all) => (writes += "idempotency-key" in all[0].headers, pass(...all)));
  const running = new Set();
  let most = 0;
  const attempts = await runAll(new Client(url, { timeout: 50 }).queue(queue.name), async (job) => {
    most = Math.max(most, running.add(job).size);
    if (job.data < 32) await until(() => most >= 16);
    running.delete(job);
  });
  assert.deepEqual(attempts.map(({ data }) => data).sort((a, b) => a - b), jobs.map(({ data }) => data));
  assert.deepEqual([most, attempts[0].data < 16, attempts.at(-1).data > 500], [16, true, true]);
  assert.ok(writes < 400, `${writes} writes`);
});

test("an idle worker only waits", async () => {
  const keys = [];
  const url = await proxy(urls[0], (...all) => keys.push(all[0].headers["idempotency-key"]) && pass(...all));
  await working(new Client(url).queue("idle"), () => {}, {}, () => until(() => keys.length > 1));
  assert.deepEqual(keys, [undefined, undefined]);
});

test("the jobs of a claim whose response is lost use no attempt", async () => {
  const queue = newQueue();
  await queue.add(null);
  let losses = 2;
  const url = await proxy(urls[0], (request, response, answer) => {
    if (request.headers["idempotency-key"] && losses-- > 0) response.destroy();
    else pass(request, response, answer);
  });
  const jobs = await runAll(new Client(url, { timeout: 50 }).queue(queue.name));
  assert.deepEqual(jobs.map(({ attempt }) => attempt), [1]);
});

test("a worker waits for the cluster's upgrade, and says so once", async () => {
  let requests = 0;
  const url = await serve((_, response) => {
    requests++;
    response.writeHead(503).end('{"error": "finish the upgrade", "code": "upgrade_pending"}');
  });
  await working(new Client(url).queue("held"), () => {}, {}, () => until(() => requests > 2));
  assert.equal(warnings.filter((line) => line.includes("queue held: finish the upgrade")).length, 1);
});

test("bad input changes nothing", async () => {
  const queue = newQueue();
  const calls = [
    ...["", "x".repeat(513), "\ud800", 7].map((id) => () => queue.add(1, { id })),
    ...[-1, NaN, Infinity, "1"].map((delay) => () => queue.add(1, { delay })),
    ...[NaN, undefined, new Map(), "x".repeat(2 ** 20)].map((data) => () => queue.add(data)),
    ...["", "a/b", null].map((name) => () => client.queue(name)),
    ...[{ concurrency: 0 }, { attempts: 1.5 }, { leaseTtl: 1e6 }, { timeout: 0 }].map((options) => () =>
      queue.work(() => {}, options)
    ),
    () => queue.add(1, { ifRevision: 0 }),
    () => queue.remove(""),
    () => queue.cancel(""),
    ...[-1, NaN, null, "soon"].map((seconds) => () => new RetryAfter(seconds)),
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
    [null, 1, "the job cannot be decoded"],
    [null, 2, "the job cannot be decoded"],
  ]);
  const [again, final, odd, torn] = failed;
  assert.ok(
    await again.retry() && await final.delete() && await torn.delete() && await queue.add("new", { id: "odd" }),
  );
  assert.equal(await again.retry() || await odd.delete(), false);
  assert.deepEqual((await runAll(queue)).map(({ data, attempt }) => `${data} ${attempt}`).sort(), ["again 1", "new 1"]);
});

test("an error means the same as a cause, or in an AggregateError", async () => {
  const wrappers = [
    (error) => new Error("wrapped", { cause: error }),
    (error) => new AggregateError([error], "all have failed"),
    (error) => new AggregateError([new ReplyEnded("stopped"), error]),
  ];
  const shapes = [[], ...wrappers.flatMap((outer) => [[outer], ...wrappers.map((inner) => [inner, outer])])];
  const queue = newQueue();
  /** The error, and the attempts that follow it. */
  const kinds = {
    ended: [() => new ReplyEnded("stopped"), []],
    final: [() => new ReplyError("No credit", { cause: new Unavailable("no node") }), []],
    outage: [() => new Unavailable("no node"), [1]],
    bug: [() => new DOMException("customer_number", "AbortError"), [2]],
    delayed: [() => new RetryAfter(0), [2]],
  };
  for (const kind in kinds) for (const shape in shapes) await queue.add([kind, shape], { id: `${kind} ${shape}` });
  const seen = new Set();
  const jobs = await runAll(queue, ({ id, data: [kind, shape] }) => {
    if (seen.has(id) && kind !== "bug") return;
    seen.add(id);
    throw shapes[shape].reduce((error, wrap) => wrap(error), kinds[kind][0]());
  }, { attempts: 2 });
  for (const id of seen) {
    const attempts = jobs.filter((job) => job.id === id).map(({ attempt }) => attempt);
    assert.deepEqual(attempts, [1, ...kinds[id.split(" ")[0]][1]], id);
  }
  const failed = await take(queue.failed());
  assert.equal(failed.length, 2 * shapes.length);
  for (const { id, reason } of failed) assert.match(reason, id.startsWith("bug") ? /customer_number/ : /No credit/);
});

test("a handler can name its delay", async () => {
  const queue = newQueue();
  await queue.add(null, { id: "limited" });
  const handle = () => Promise.reject(new RetryAfter(`${LONG}`, "rate limit"));
  await working(queue, handle, {}, () => until(async () => (await queue.stats()).delayed));
  const { age, failures, reason } = await (await fetch(`${urls[0]}/v1/queues/${queue.name}/jobs/limited`)).json();
  assert.deepEqual([Math.round(-age / LONG), failures, reason], [1, 1, "RetryAfter: rate limit"]);
});

test("an attempt beyond its time limit fails, and is fenced", async () => {
  const queue = newQueue();
  const handlers = {
    hung: () => new Promise(() => {}),
    obedient: (job) => once(job.signal, "abort"),
    late: () => sleep(300),
  };
  for (const id in handlers) await queue.add(null, { id });
  const jobs = await runAll(queue, (job) => handlers[job.id](job), { concurrency: 1, attempts: 1, timeout: 0.05 });
  const reason = "TimeoutError: the attempt exceeded its time limit of 0.05 s";
  assert.deepEqual(await reasonsOf(queue), [reason, reason, reason]);
  for (const { signal, lease } of jobs) {
    assert.equal(signal.reason.cause.name, "TimeoutError");
    await assert.rejects(client.put("late", "", { lease: lease.claim }), LeaseLost);
  }
});

test("a job can be replaced, also by itself", async () => {
  const queue = newQueue();
  await queue.add("never", { id: "tick", delay: LONG });
  assert.equal(await queue.add(1, { id: "tick", replace: true }), true);
  const events = [];
  await runAll(queue, async ({ id, data, lease }) => {
    events.push(data);
    if (data < 3) await queue.add(data + 1, { id, replace: true, lease: lease.ending });
    await client.put("tick", "", { lease });
    events.push(data);
  });
  assert.deepEqual(events, [1, 1, 2, 2, 3, 3]);
});

test("cancel deletes exactly one job, in any state", async () => {
  const queue = newQueue();
  const reply = client.session(queue.name).reply("r");
  for (const id of ["failed", "running"]) await queue.add(null, { id });
  await reply.start({ job: queue.job(null, { id: "a", delay: LONG }) });
  await queue.add(null, { id: "ab", delay: LONG });
  let running;
  const handle = (job) =>
    job.id === "failed" ? Promise.reject(new ReplyError()) : once((running = job).signal, "abort");
  await working(queue, handle, { leaseTtl: 6 }, async () => {
    await until(async () => running && (await queue.stats()).failed);
    for (const id of ["failed", "running", "a"]) assert.equal(await queue.cancel(id), true, id);
    await until(async () => running.signal.aborted && !(await queue.stats()).running);
  });
  assert.deepEqual([await queue.cancel("a"), await keysOf(queue, "jobs/")], [false, [`queues/${queue.name}/jobs/ab`]]);
  assert.equal((await reply.read()).status, "stopped");
});

test("a stop hands back the jobs that have not finished, even if their handlers return", async () => {
  const queue = newQueue();
  const handlers = { hung: () => new Promise(() => {}), obedient: (job) => once(job.signal, "abort") };
  for (const id in handlers) await queue.add(null, { id });
  let started = 0;
  await working(queue, (job) => (started++, handlers[job.id](job)), {}, () => until(() => started === 2));
  assert.deepEqual((await runAll(queue)).map(({ attempt }) => attempt), [1, 1]);
});

test("ids and reasons cannot forge a line of the log", async () => {
  const queue = newQueue();
  const text = "ada\x1b[2J\nERROR forged\r\x9b\u2028\u202e";
  await queue.add(null, { id: text });
  await runAll(queue, () => Promise.reject(new Error(`${text}\ud800`.repeat(50))), { attempts: 1 });
  const lines = warnings.filter((line) => line.includes(queue.name));
  assert.equal(lines.length, 2);
  for (const line of lines) assert.doesNotMatch(line.replaceAll("\n    at ", ""), /[\p{Cc}\u2028\u202e]/u);
  assert.equal((await take(queue.failed()))[0].id, text);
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
