// Handlers that block the event loop, or end their process.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "raftd";
import { startCluster, take, until } from "./cluster.js";
import { range } from "./streams.js";
import { runAll } from "./workers.js";

const TTL = 6;
const { urls } = await startCluster();
const client = new Client(...urls, { timeout: 50 });
const block = (seconds) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, seconds * 1000);

const BEFORE = { "at once": () => {}, "after a promise": () => Promise.resolve(), "after a timer": () => sleep(200) };
for (const [when, before] of Object.entries(BEFORE)) {
  test(`handlers that each block ${when} keep their jobs, although together they outlast the TTL`, async () => {
    const queue = client.queue(when);
    await Promise.all(range(12).map((number) => queue.add(number)));
    const jobs = await runAll(queue, async (job) => {
      const pending = before();
      if (pending) await pending;
      block(TTL / 6);
      job.lease.check();
    }, { leaseTtl: TTL });
    assert.deepEqual(jobs.map(({ attempt }) => attempt), Array(12).fill(1));
  });
}

test("a handler that blocks beyond the TTL and returns has done its job", async () => {
  const queue = client.queue("solver");
  const handlers = [(job) => (job.signal, block(TTL + 2)), () => (block(TTL + 2), sleep(1500))];
  for (const handler of handlers) {
    await queue.add(null);
    assert.equal((await runAll(queue, handler, { leaseTtl: TTL })).length, 1);
  }
  await Promise.all(range(16).map((number) => queue.add(number)));
  let started = 0;
  const together = async () => ++started === 16 ? block(TTL + 2) : await until(() => started >= 16);
  assert.equal((await runAll(queue, together, { leaseTtl: TTL })).length, 16);
  assert.deepEqual(await take(queue.failed()), []);
});

test("a job that exits its process is logged and set aside, and the others finish", async () => {
  const queue = client.queue("exits");
  for (const id of ["before", "tool", "after"]) await queue.add(null, { id });
  const program = `
    const { Client } = await import("${new URL("../src/index.js", import.meta.url)}");
    const handle = (job) => job.id === "tool" ? process.exit(0) : new Promise((resolve) => setTimeout(resolve, 200));
    await new Client("${urls[0]}").queue("exits").work(handle, { attempts: 3, leaseTtl: 3, untilEmpty: true });
    console.log("empty");`;
  const runs = [];
  while (runs.length < 10 && !runs.at(-1)?.stdout) {
    runs.push(spawnSync(process.execPath, ["--input-type=module", "-e", program], { encoding: "utf8" }));
  }
  assert.equal(runs.length, 4, runs.at(-1).stderr);
  assert.match(runs[1].stderr, /job tool: a worker has died/);
  assert.deepEqual((await take(queue.failed())).map(({ id }) => id), ["tool"]);
  assert.match(runs[3].stderr, /job tool is set aside/);
});
