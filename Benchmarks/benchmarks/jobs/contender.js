// As contender.py, for raftd's JavaScript client. Usage: node contender.js CLIENT_URL LOAD

import assert from "node:assert";
import process from "node:process";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const LIMIT_SECONDS = 300;
const load = JSON.parse(process.argv[3]);
const { Client } = await import(process.argv[2]);
const last = load.warm_up + load.jobs;
const delays = [];
let count = 0;
let addedAt, started, time, cpu;

function handle() {
  count += 1;
  if (started) {
    delays.push((performance.now() - addedAt) / 1000);
    started();
  }
  if (count === load.warm_up) {
    console.log();
    time = performance.now();
    cpu = process.cpuUsage();
  }
  if (count === last) {
    const seconds = (performance.now() - time) / 1000;
    const { user, system } = process.cpuUsage(cpu);
    console.log(JSON.stringify({ seconds, cpu: (user + system) / 1e6, delays: delays.slice(load.warm_up) }));
  }
}

const open = () => new Client(...load.urls).queue(load.queue);

async function trickle() {
  const queue = open();
  while (count < last) {
    await sleep(10 + 10 * Math.random());
    addedAt = performance.now();
    await Promise.all([new Promise((resolve) => started = resolve), queue.add({})]);
  }
}

setTimeout(() => assert.fail(`only ${count} jobs have started`), 1000 * LIMIT_SECONDS).unref();
const stops = Array.from({ length: load.workers }, () => new AbortController());
const workers = stops.map(({ signal }) => open().work(handle, { concurrency: load.concurrency, signal }));
// The workers connect meanwhile.
await sleep(10 * load.workers);
if (!load.backlog) await trickle();
await text(process.stdin);
for (const stop of stops) stop.abort();
await Promise.all(workers);
assert(count <= (load.backlog || last), "a job has run twice");
