// Usage: node worker.mjs CLIENT FOLDER QUEUE SETTINGS URL...
// A worker of the judge, like worker.py. CLIENT is the path of the client's index.js.

import { appendFileSync, existsSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

const STEP_MILLISECONDS = 50;
const [source, folder, name, text, ...urls] = process.argv.slice(2);
const { Client, LeaseLost } = await import(source);
const { lease_ttl: leaseTtl, read, ...settings } = JSON.parse(text);
const client = new Client(...urls, { timeout: read ? 50 : 10 });

class KeyError extends Error {
  name = "KeyError";
}

function record(event, facts) {
  appendFileSync(`${folder}/journal`, JSON.stringify({ event, pid: process.pid, at: Date.now() / 1000, ...facts }) + "\n");
}

async function perform(job) {
  const { fenced, steps = 0, held, fatal, fails = 0 } = job.data;
  const pause = () => sleep(STEP_MILLISECONDS, null, { signal: job.signal });
  for (let step = 0; step < steps; step++) {
    if (fenced) await client.session(`trace/${name}/${job.id}`).appendMessage(job.lease.token, { lease: job.lease });
    await pause();
  }
  while (held && !existsSync(`${folder}/release-${job.id}`)) await pause();
  if (fatal) process.kill(process.pid, "SIGKILL");
  if (job.attempt <= fails) throw new KeyError("secret");
}

async function answer(job) {
  await client.session(job.data.chat).reply(job.replyId).run(async (reply) => {
    await reply.write("an");
    await perform(job);
    await reply.write("swer");
  }, { leaseTtl, signal: job.signal });
}

async function handle(job) {
  record("start", { job: job.id, attempt: job.attempt, claim: job.data.fenced ? job.lease.claim : null });
  try {
    await (job.replyId === null ? perform(job) : answer(job));
  } catch (error) {
    const isCancelled = job.signal.aborted || error instanceof LeaseLost;
    record(error instanceof KeyError ? "raised" : isCancelled ? "cancelled" : "broken", { job: job.id });
    throw error;
  }
  record("done", { job: job.id });
}

if (read) {
  record("read", { status: (await client.session(read).reply("r").read()).status });
} else {
  const stop = new AbortController();
  process.on("SIGTERM", () => {
    stop.abort();
    record("stopping");
  });
  record("ready");
  await client.queue(name).work(handle, { ...settings, leaseTtl, signal: stop.signal });
}
