// Concurrent calls queue behind a bounded number of connections.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { getEventListeners, once } from "node:events";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { Client } from "raftd";
import { serve, take, until } from "./cluster.js";

const CALLS = 64;
const TRANSFERS = 32;
const WAITS = 128;
const many = (count, call) => Array.from({ length: count }, (_, number) => call(number));

/** A stand-in for a node. It holds back its response to each request with "held" in its URL, until `release`. */
async function mockNode() {
  const node = { held: [], urls: [], sockets: new Set() };
  node.release = () => node.held.splice(0).forEach((respond) => respond());
  node.url = await serve((request, response) => {
    node.urls.push(request.url);
    node.sockets.add(request.socket);
    const respond = () => {
      if (request.url.startsWith("/v1/watch")) {
        return response.writeHead(200, { "Content-Type": "text/event-stream" }).write("id: 1\n\n");
      }
      if (request.method === "GET" && request.url.startsWith("/v1/heaps/")) {
        response.writeHead(200, {
          ETag: '"1"',
          "Content-Length": 2,
          "Content-Type": "application/octet-stream",
          "Cache-Control": "no-cache",
        });
        return request.url.includes("endless") ? response.write("1") : response.end("12");
      }
      response.end('{"revision":1,"size":2,"deleted":true,"owner":"o","token":1,"ttl":10}');
    };
    request.resume();
    if (request.url.includes("held") && !request.url.endsWith("wait=0")) node.held.push(respond);
    else request.on("end", respond);
  });
  return node;
}

test("calls share few connections, and time in the queue does not count while the cluster responds", async (t) => {
  const node = await mockNode();
  const client = new Client(node.url, { timeout: 50 });
  const { signal } = new AbortController();
  let skipped = 0;
  for (const clock of [Date, performance]) {
    const now = clock.now.bind(clock);
    t.mock.method(clock, "now", () => now() + skipped);
  }
  const puts = Promise.all(many(4 * CALLS, (number) => client.put(`held/${number}`, "", { signal })));
  for (let round = 0; round < 4; round++) {
    await until(() => node.held.length >= CALLS);
    assert.equal(node.held.length, CALLS);
    assert.equal(getEventListeners(signal, "abort").length, 1);
    // The clocks skip half a timeout in each round.
    skipped += 25_000;
    node.release();
  }
  await puts;
  assert.ok(node.sockets.size <= 2 * CALLS, `${node.sockets.size} connections`);
  assert.deepEqual(getEventListeners(signal, "abort"), []);
});

test("on a dead cluster queued calls fail with the first ones, unsent, and later calls work again", async () => {
  const node = await mockNode();
  const client = new Client(node.url, { timeout: 3 });
  const errors = await Promise.all(many(1000, (number) => client.put(`held/${number}`, "").catch((error) => error)));
  assert.ok(
    errors.every(({ name, message }) => name === "Unavailable" && message.includes("timed out waiting for a response")),
  );
  assert.ok(errors.filter(({ outcomeUnknown }) => outcomeUnknown).length <= 3 * CALLS);
  assert.ok(node.urls.every((url) => errors[url.split("%2F")[1]].outcomeUnknown));
  await until(() => client.put("works", "").catch(() => false));
});

test("a queued call that is aborted or cancelled is never sent, and loses no slot", async () => {
  const node = await mockNode();
  const client = new Client(node.url, { timeout: 50 });
  for (const round of [1, 2]) {
    const running = [
      ...many(CALLS, () => client.put("held", "")),
      ...many(TRANSFERS, () => client.heap("held").read()),
    ];
    await until(() => node.held.length === running.length);
    const caller = new AbortController();
    const queued = client.put("queued", "", { signal: caller.signal });
    const download = client.heap("queued").stream().getReader();
    download.read();
    await client.holder("other lane", { wait: 1 });
    caller.abort(round);
    await assert.rejects(queued, { name: "AbortError", outcomeUnknown: false, cause: round });
    await download.cancel();
    node.release();
    await Promise.all(running);
  }
  assert.ok(!node.urls.some((url) => url.includes("queued")));
});

test("watches, lease waits and transfers leave calls their slots, and nothing delays a renewal", async (t) => {
  const node = await mockNode();
  const client = new Client(node.url, { timeout: 50 });
  const caller = new AbortController();
  const { signal } = caller;
  const background = [
    ...many(CALLS + 1, () => take(client.watch("", { signal }))),
    ...many(WAITS + CALLS, () => client.holder("held", { after: 1, wait: 600, signal })),
    ...many(CALLS, () => client.heap("held").write(() => "12", { signal })),
    ...many(CALLS, () => client.heap("held").read({ signal })),
  ];
  const ended = Promise.allSettled(background);
  t.after(() => caller.abort());
  await until(() => node.held.length >= WAITS + 2 * TRANSFERS);
  await client.heap("small").write("12");
  const lease = await client.lease("free", { ttl: 10, wait: 600 });
  t.after(() => lease.release());
  assert.equal(node.held.length, WAITS + 2 * TRANSFERS);
  const puts = Promise.allSettled(many(2 * CALLS, () => client.put("held", "", { signal })));
  await until(() => node.held.length === WAITS + 2 * TRANSFERS + CALLS);
  node.urls.length = 0;
  await until(() => node.urls.includes("/v1/leases/free/renew") || !lease.isHeld);
  assert.ok(lease.isHeld);
  caller.abort();
  await Promise.all([ended, puts]);
});

test("transfers that wait for the caller give up their slots", async (t) => {
  const client = new Client((await mockNode()).url);
  const readers = many(TRANSFERS + 1, () => client.heap("endless").stream().getReader());
  t.after(() => Promise.all(readers.map((reader) => reader.cancel())));
  let started = 0;
  const sources = async function* () {
    yield "1";
    started++;
    await until(() => started > TRANSFERS);
    yield "2";
  };
  await Promise.all([
    ...readers.map((reader) => reader.read()),
    ...many(TRANSFERS + 1, () => client.heap("together").write(sources)),
  ]);
});

test("a queued upload listens to a Node.js stream at once, and leaves a web stream unread", async () => {
  const node = await mockNode();
  const client = new Client(node.url, { timeout: 50 });
  const running = many(TRANSFERS, () => client.heap("held").write(() => "12"));
  await until(() => node.held.length === TRANSFERS);
  const child = spawn("printf", ["12"]);
  const output = client.heap("output").write(() => child.stdout.pipe(new PassThrough()));
  const [caller, events] = [new AbortController(), []];
  const web = new ReadableStream({ pull: () => events.push("read"), cancel: () => events.push("cancelled") }, {
    highWaterMark: 0,
  });
  const aborted = client.heap("web").write(() => web, { signal: caller.signal });
  await once(child, "close");
  caller.abort();
  await assert.rejects(aborted, { name: "AbortError" });
  node.release();
  // The stand-in acknowledges two bytes, so a shorter upload fails.
  await Promise.all([output, ...running]);
  assert.deepEqual(events, ["cancelled"]);
});

test("closing a feed ends a loop that is still connecting", async () => {
  const node = await mockNode();
  const feed = new Client(node.url, { timeout: 50 }).watch("held");
  let isOver = false;
  const loop = take(feed).finally(() => isOver = true);
  await until(() => node.held.length === 1);
  feed.close();
  await until(() => isOver);
  assert.deepEqual(await loop, []);
});
