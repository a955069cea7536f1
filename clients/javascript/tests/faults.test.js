// Nodes that die, fall silent, or lose an answer.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { Client } from "raftd";
import { serve, spoiling, startCluster, take, until } from "./cluster.js";

const { nodes, urls } = await startCluster();

test("while each node is killed in turn, no write is lost or done twice, nor any change, nor the lease", async (t) => {
  const client = new Client(...urls);
  const lease = await client.lease("writer", { ttl: 10 });
  t.after(() => lease.release());
  const feed = await client.feed({ sessions: "steps" }).start();
  const seen = [];
  let [written, isOver] = [0, false];
  async function write() {
    for (; !isOver; written++) {
      assert.equal(await client.session("steps").append(`${written}`, "h", { lease }), written);
    }
    await until(() => seen.length >= written);
  }
  async function follow() {
    for await (const { entry } of feed) seen.push(Number(entry.code));
  }
  async function kill() {
    for (const node of nodes) {
      const goal = written + 10;
      await node.without("SIGKILL", () => until(() => seen.length > goal));
    }
  }
  const tasks = [write().finally(() => feed.close()), follow(), kill().finally(() => isOver = true)];
  await Promise.all(tasks).finally(() => Promise.allSettled(tasks));
  assert.deepEqual(seen, [...Array(written).keys()]);
});

test("a stopped node is left, and a lease that took longer than its ttl is held", async (t) => {
  const random = t.mock.method(Math, "random", () => 0);
  const client = new Client(...urls, { timeout: 21 });
  random.mock.restore();
  await nodes[0].without("SIGSTOP", async () => {
    const lease = await client.lease("late", { ttl: 6 });
    await client.put("stopped", "", { lease: lease.ending });
  });
});

test("a write whose answer is lost happens once", async () => {
  const log = new Client(await spoiling(urls[0], "POST", (response) => response.destroy())).session("lost");
  await log.append("once", "h");
  assert.equal((await take(log.entries())).length, 1);
});

test("the timeout ends every call, and tells whether a write may have happened", async () => {
  const refusing = (status) => serve((_, response) => response.writeHead(status).end());
  const dripping = await serve((_, response) => {
    const timer = setInterval(() => response.write(" "), 10);
    response.on("close", () => clearInterval(timer));
  });
  const fails = (url, outcomeUnknown, options) =>
    assert.rejects(new Client(url, { timeout: 6, ...options }).put("k", ""), { name: "Unavailable", outcomeUnknown });
  const busy = (body) => serve((_, response) => response.writeHead(503, { "Retry-After": 10 }).end(body));
  await Promise.all([
    fails(dripping, true),
    fails(await refusing(504), true),
    fails(await busy('{"error": "there is no leader", "code": "no_leader"}'), false),
    fails(await busy("a proxy's page"), true),
    fails(urls[0], false, { token: () => new Promise(() => {}) }),
  ]);
});

test("a feed is put together from single bytes, skips new kinds, and tells what is no longer kept", async () => {
  const events =
    'event: new\nid: 1\ndata: {}\n\nevent: put\nid: 2\ndata: {"key":"ü","value":"","revision":9007199254740993}';
  const url = await serve(async (request, response) => {
    const gone = '{"error":"gone","code":"below_floor","revision":7}';
    if (request.headers["last-event-id"] === "2") return response.writeHead(410).end(gone);
    response.setHeader("Content-Type", "text/event-stream");
    for (const byte of new TextEncoder().encode(request.url === "/readyz" ? "" : `${events}\n\nid: 3\n`)) {
      await new Promise((resolve) => response.write(Uint8Array.of(byte), () => setTimeout(resolve)));
    }
    response.end();
  });
  const seen = [];
  await assert.rejects(async () => {
    for await (const { key, revision } of new Client(url).watch()) seen.push(key, revision);
  }, { name: "Compacted", revision: 7 });
  assert.deepEqual(seen, ["ü", 9007199254740993n]);
});

test("threads that make the same write share no idempotency key", async () => {
  const entry = new URL("../src/index.js", import.meta.url);
  const program = `import("${entry}").then(({ Client }) => new Client("${
    urls[0]
  }").session("threads").append("", "h"))`;
  await Promise.all([1, 2].map(() => once(new Worker(program, { eval: true }), "exit")));
  assert.equal((await new Client(...urls).session("threads").info()).nextIndex, 2);
});
