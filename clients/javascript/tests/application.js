// Usage: node application.js AUTHORITY TOKEN_FILE URL...
//
// The counterpart of Tests/System/membership/application.py.

import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { readFileSync } from "node:fs";
import { argv, stdin } from "node:process";
import { Client } from "raftd";

const LEASE_SECONDS = 30;

const [authority, token, ...urls] = argv.slice(2);
const options = { authority: readFileSync(authority), token: readFileSync(token) };
// Each has only its own traffic to learn from.
const client = new Client(...urls, options);
const worker = new Client(...urls, options);

const jobs = new EventEmitter();
const done = on(jobs, "done");
const stop = new AbortController();
const working = worker.queue("javascript").work(({ data }) => jobs.emit("done", data), { signal: stop.signal });
const lease = await client.lease("javascript", { ttl: LEASE_SECONDS });
const feed = await client.watch("javascript").start();
const changes = feed[Symbol.asyncIterator]();

stdin.resume();
for (let number = 0; !stdin.readableEnded; number++) {
  await client.put("javascript", String(number), { lease });
  assert.equal((await changes.next()).value.text, String(number));
  await client.queue("javascript").add(number);
  // A job may run twice.
  while ((await done.next()).value[0] !== number);
  console.log(`round ${number}`);
}
lease.check();
await lease.release();
feed.close();
stop.abort();
await working;
