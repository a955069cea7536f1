// The contents of heaps.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { tmpdir } from "node:os";
import { buffer, text } from "node:stream/consumers";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { Client, Conflict, NotFound } from "raftd";
import { pass, proxy, serve, spoiling, startCluster, take } from "./cluster.js";

const { nodes, urls } = await startCluster("--max-heap-size=8MiB");
const client = new Client(...urls);
const LARGE = randomBytes(3_000_000);
const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");

test("a heap from its write to its deletion", async () => {
  const [heap, feed] = [client.heap("life/ä"), await client.feed({ heaps: "life/" }).start()];
  assert.equal(await heap.info(), null);
  const { revision } = await heap.write(new Blob(["abc"], { type: "text/plain" }));
  const info = { heap: heap.name, revision, size: 3, digest: sha256("abc"), type: "text/plain" };
  assert.deepEqual([await heap.info(), await take(client.heaps("life/"))], [info, [{ ...info, tags: {} }]]);
  await assert.rejects(heap.write("", { expectedRevision: 0 }), Conflict);
  await client.heap("twice").compose([heap.name, heap.name]);
  assert.deepEqual([await heap.delete(), await heap.delete()], [true, false]);
  await assert.rejects(heap.read(), NotFound);
  assert.equal(await text(client.heap("twice").stream()), "abcabc");
  assert.deepEqual((await take(feed, 2)).map(({ type }) => type), ["heap_write", "heap_delete"]);
});

test("ranges are slices", async () => {
  for (const content of ["", "0123456789"]) {
    await client.heap("ranges").write(content);
    for (const [start, end] of [[], [0, 4], [3, 3], [5], [7, 99], [10], [50, 60]]) {
      assert.equal(await text(client.heap("ranges").stream({ start, end })), content.slice(start, end));
    }
  }
});

test("a download that breaks goes on where it was, and only in the same revision", async () => {
  const broken = async (meanwhile) => {
    let cut;
    const url = await spoiling(urls[0], "GET", async (response, answer) => {
      await once(answer, "readable");
      response.write(answer.read());
      cut = () => response.destroy();
    });
    const pieces = [];
    for await (const piece of new Client(url).heap("broken").stream()) {
      if (pieces.push(piece) === 1) await meanwhile().then(cut);
    }
    return pieces.reduce((hash, piece) => hash.update(piece), createHash("sha256")).digest("hex");
  };
  await client.heap("broken").write(LARGE);
  assert.equal(await broken(() => Promise.resolve()), sha256(LARGE));
  await assert.rejects(broken(() => client.heap("broken").write(LARGE.subarray(1))), Conflict);
});

test("bytes that change on the way are noticed", async () => {
  await client.heap("changed").write("good");
  const url = await spoiling(urls[0], "GET", (response) => response.end("evil"));
  await assert.rejects(new Client(url).heap("changed").read(), /digest/);
});

test("sizes, digests and bytes are right behind a proxy that compresses", async () => {
  const contents = "a line of text\n".repeat(1000);
  const { revision } = await client.heap("text").write(contents, { type: "text/plain" });
  await client.heap("text/longer").write("");
  const expected = { heap: "text", revision, size: contents.length, digest: sha256(contents), type: "text/plain" };
  for (const [isForced, hasLength] of [[false, false], [true, false], [true, true]]) {
    const paths = new Set();
    const url = await proxy(urls[0], async (request, response, answer) => {
      paths.add(request.url.split("?")[0]);
      if (!isForced && !/gzip/.test(request.headers["accept-encoding"])) return pass(request, response, answer);
      const body = gzipSync(await buffer(answer));
      const headers = { ...answer.headers, "content-encoding": "gzip", etag: `W/${answer.headers.etag}` };
      if (hasLength) headers["content-length"] = body.length;
      else delete headers["content-length"];
      response.writeHead(answer.statusCode, headers).end(body);
    });
    const heap = new Client(url).heap("text");
    assert.deepEqual(await heap.info(), expected);
    assert.equal(paths.has("/v1/heaps"), isForced);
    assert.equal(await text(heap.stream()), contents);
    assert.equal(await text(heap.stream({ start: 20, end: 9000 })), contents.slice(20, 9000));
    assert.equal((await new Client(url).heap("text/copy").write(contents)).digest, expected.digest);
  }
});

test("a source that fails, is used up or is too large stores nothing", async () => {
  const heap = client.heap("nothing");
  async function* failing() {
    yield LARGE;
    yield* createReadStream(`${tmpdir()}/missing`);
  }
  await assert.rejects(heap.write(failing), { code: "ENOENT" });
  await assert.rejects(heap.write(new Uint8Array(64 << 20)), { code: "heap_too_large" });
  const stream = new Blob(["once"]).stream();
  await assert.rejects(heap.write(stream), /function that opens/);
  const dying = new Client(await serve((_, response) => response.destroy()));
  await assert.rejects(dying.heap("nothing").write(() => stream), /new stream/);
  assert.equal(await heap.info(), null);
});

test("bytes that move outlast the timeout", async () => {
  const slow = new Blob(["x".repeat(22)]);
  slow.stream = async function* () {
    for (let count = 0; count < slow.size; count++) yield await sleep(300, "x");
  };
  const url = await serve(async (request, response) => response.end(`{"size":${(await text(request)).length}}`));
  assert.equal((await new Client(url, { timeout: 6 }).heap("slow").write(slow)).size, slow.size);
});

test("an upload whose node is killed begins again at another", async (t) => {
  t.mock.method(Math, "random", () => 0);
  let attempts = 0;
  const { digest } = await new Client(...urls).heap("killed").write(async function* () {
    yield LARGE.subarray(0, 2_000_000);
    if (attempts++ === 0) nodes[0].process.kill("SIGKILL");
    yield LARGE.subarray(2_000_000);
  });
  assert.ok(attempts > 1);
  assert.equal(digest, sha256(LARGE));
});
