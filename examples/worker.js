// A worker of fleet.py in JavaScript. `python examples/fleet.py --mixed` starts ten of them.
//
// Usage: node examples/worker.js NODE,NODE,... TASK...

import { argv } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, LeaseHeld, LeaseLost, Unavailable } from "raftd";

const STEPS = 10;
const STEP_MILLISECONDS = 100;
const LEASE_SECONDS = 3;

const [nodes, ...tasks] = argv.slice(2);
const client = new Client(...nodes.split(","));

while (tasks.length > 0) {
  const task = tasks.shift();
  try {
    await finish(task);
  } catch (error) {
    if (![LeaseHeld, LeaseLost, Unavailable].some((kind) => error instanceof kind)) throw error;
    // Another worker has the task, or will take it. It may die, so retry later.
    tasks.push(task);
  }
}

/** Runs the remaining steps. */
async function finish(task) {
  const log = client.session(task);
  if ((await progress(log)).step === STEPS) return;
  const lease = await client.lease(task, { ttl: LEASE_SECONDS, wait: 1 });
  try {
    for (let { step, total } = await progress(log); step < STEPS; step++) {
      await sleep(STEP_MILLISECONDS);
      total += step;
      // Recording the last step atomically releases the lease.
      const claim = step === STEPS - 1 ? lease.ending : lease;
      await log.append(`total += ${step}`, `total=${total}`, { expectedIndex: step, lease: claim, meta: { by: "js" } });
    }
  } finally {
    await lease.release();
  }
}

/** The next step, and the total so far. */
async function progress(log) {
  const last = await log.latest();
  return last ? { step: last.index + 1, total: Number(last.outputHeap.split("=")[1]) } : { step: 0, total: 0 };
}
