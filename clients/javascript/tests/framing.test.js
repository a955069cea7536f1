// Responses as a gateway may frame them (RFC 9112), and a name with several addresses.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import dns from "node:dns";
import { once } from "node:events";
import net from "node:net";
import { execPath } from "node:process";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { Client } from "raftd";

const HEAD =
  'HTTP/1.1 200 OK\r\nRaftd-Version: 1.0.0\r\nETag: "5"\r\nContent-Type: application/octet-stream\r\nCache-Control: no-cache\r\n';
const WHOLE = `${HEAD}Content-Length: 2\r\n\r\nab`;
const GZIP = gzipSync("ab").toString("latin1");
const chunked = (body) => `${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;

/** Its first response is `first`, and any later one is whole. */
async function gateway(first, end = (socket) => socket.end()) {
  const state = { requests: 0 };
  const server = net.createServer((socket) =>
    socket.unref().on("error", () => {}).once("data", () => {
      if (state.requests++ > 0) socket.end(WHOLE);
      else socket.write(first, "latin1", () => end(socket));
    })
  );
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const { port } = server.address();
  return Object.assign(state, { port, client: new Client(`http://127.0.0.1:${port}`, { timeout: 50 }) });
}

const READ = {
  "interim responses": `HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 100 Continue\r\n\r\n${WHOLE}`,
  "no reason phrase": WHOLE.replace("OK", ""),
  "chunk extensions and trailers": `${HEAD}Transfer-Encoding: Chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nX: y\r\n\r\n`,
  "a body that ends with the connection": `${HEAD}\r\nab`,
  "the content coding x-gzip": `${HEAD}Content-Encoding: x-gzip\r\n\r\n${GZIP}`,
  "a content coding that is no compression": `${HEAD}Content-Encoding: utf-8\r\n\r\nab`,
};
for (const [name, response] of Object.entries(READ)) {
  test(`it reads ${name}`, async () => {
    const mock = await gateway(response);
    assert.deepEqual([(await mock.client.get("key")).text, mock.requests], ["ab", 1]);
  });
}

const RETRIED = {
  "a short body": `${HEAD}Content-Length: 2\r\n\r\na`,
  "a missing last chunk": `${HEAD}Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n`,
  "cut gzip": `${HEAD}Content-Encoding: gzip\r\n\r\n${GZIP.slice(0, 12)}`,
  "a transfer coding under chunked": `${HEAD}Transfer-Encoding: gzip, chunked\r\n\r\n${chunked(GZIP)}`,
  "a transfer coding without chunked": `${HEAD}Transfer-Encoding: gzip\r\n\r\n${GZIP}`,
  "an unsupported compression": `${HEAD}Content-Encoding: zstd\r\nContent-Length: 2\r\n\r\nzz`,
};
for (const [name, response] of Object.entries(RETRIED)) {
  test(`it retries after ${name}`, async () => {
    assert.equal((await (await gateway(response)).client.get("key")).text, "ab");
  });
}

test("it retries after a reset within a body that has no length", async (t) => {
  const received = new Promise((resolve) => {
    const onResponse = () => resolve();
    subscribe("http.client.response.finish", onResponse);
    t.after(() => unsubscribe("http.client.response.finish", onResponse));
  });
  const { client } = await gateway(`${HEAD}\r\na`, (socket) => received.then(() => socket.resetAndDestroy()));
  assert.equal((await client.get("key")).text, "ab");
});

test("it reaches the second address of a name if the first drops packets", {
  skip: !net.getDefaultAutoSelectFamily?.() && "this version of Node.js tries only one address",
}, async (t) => {
  const { port } = await gateway(WHOLE);
  // A listener that never accepts drops SYNs once its queue is full.
  const listen = `net.createServer().listen({ host: "127.0.0.2", port: ${port}, backlog: 1 }, () => {
    fs.writeSync(1, "listening");
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  })`;
  const listener = spawn(execPath, ["--eval", listen]);
  const queued = [];
  t.after(() => {
    for (const socket of queued) socket.destroy();
    listener.kill();
  });
  await once(listener.stdout, "data");
  while (queued.length < 2) await once(queued[queued.length] = net.connect(port, "127.0.0.2"), "connect");
  const addresses = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
  t.mock.method(dns, "lookup", (_, { all }, done) => all ? done(null, addresses) : done(null, "127.0.0.2", 4));
  assert.equal((await new Client(`http://cluster.test:${port}`, { timeout: 50 }).get("key")).text, "ab");
});
