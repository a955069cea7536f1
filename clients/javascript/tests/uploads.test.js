// An acknowledged upload holds exactly the bytes of its source. TEST_SEED repeats a run of the random test.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes, randomInt } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { open } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { env } from "node:process";
import { PassThrough, Readable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createGzip, gunzipSync } from "node:zlib";
import { Client, SourceChanged } from "raftd";
import { inOrder, proxy, serve, spoiling, startCluster } from "./cluster.js";

const { urls } = await startCluster();
const client = new Client(...urls);
const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");

function fileOf(bytes) {
  const path = `${tmpdir()}/${randomBytes(8).toString("hex")}`;
  fs.writeFileSync(path, bytes);
  return path;
}

function* piecesOf(bytes, size = 16384) {
  for (let start = 0; start < bytes.length; start += size) yield bytes.subarray(start, start + size);
}

/** A stream that can be read only once, and arrives slowly enough to be cut in the middle. */
function liveStream(bytes) {
  async function* arriving() {
    for (const piece of piecesOf(bytes)) yield await sleep(1, piece);
  }
  return Readable.from(arriving(), { objectMode: false }).on("error", () => {});
}

/** A function that returns an integer below its argument, determined by the seed. */
function generator(seed) {
  let count = 0;
  return (limit) => createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % limit;
}

/** A TCP proxy that refuses, cuts or stalls its first connections at random points of the request or the response. */
async function faultyProxy(random, size, mayHang) {
  const faults = Array.from({ length: 1 + random(3) }, (_, index) => ({
    kind: ["refuse", "cut", "stall", "stall and cut", mayHang && index === 0 ? "hang" : "cut"][random(5)],
    offset: random(4) === 0 ? Infinity : random(size + 200),
    milliseconds: random(50),
  }));
  const server = createServer((near) => {
    const fault = faults.shift();
    if (fault?.kind === "refuse") return near.resetAndDestroy();
    const far = connect(new URL(urls[0]).port, "127.0.0.1");
    let hasStruck = !fault;
    const relay = async (from, to) => {
      for await (const data of from) {
        const before = from === far ? 0 : fault?.offset - (from.bytesRead - from.readableLength - data.length);
        if (hasStruck || before >= data.length) {
          to.write(data);
          continue;
        }
        hasStruck = true;
        to.write(data.subarray(0, before));
        if (fault.kind === "hang") return await once(near.resume(), "close");
        if (fault.kind !== "cut") await sleep(fault.milliseconds);
        if (fault.kind !== "stall") return;
        to.write(data.subarray(before));
      }
    };
    for (const [from, to] of [[near, far], [far, near]]) {
      relay(from.unref().on("error", () => {}), to).catch(() => {}).finally(() => to.destroy());
    }
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

/** Each starts an upload of the bytes, which are ASCII. */
const REPEATABLE = {
  string: (write, bytes) => write(String(bytes)),
  view: (write, bytes) =>
    write(new DataView(Uint8Array.from(`ab${bytes}c`, (c) => c.charCodeAt()).buffer, 2, bytes.length)),
  ArrayBuffer: (write, bytes) => write(new Uint8Array(bytes).buffer),
  "buffer that is overwritten"(write, bytes) {
    const copy = Buffer.from(bytes);
    return [write(copy), copy.fill(1)][0];
  },
  "buffer that is detached"(write, bytes) {
    const copy = new Uint8Array(bytes);
    return [write(copy), structuredClone(copy, { transfer: [copy.buffer] })][0];
  },
  Blob: (write, bytes) => write(new Blob([bytes])),
  "Blob of a file": async (write, bytes) => write(await fs.openAsBlob?.(fileOf(bytes)) ?? new Blob([bytes])),
  "function for a string": (write, bytes) => write(() => String(bytes)),
  "function for bytes": (write, bytes) => write(() => bytes),
  "function for a promise of a Blob": (write, bytes) => write(() => Promise.resolve(new Blob([bytes]))),
  "function for the same array": (write, bytes, pieces = [...piecesOf(bytes)]) => write(() => pieces),
  "function for a file stream": (write, bytes, path = fileOf(bytes)) => write(() => fs.createReadStream(path)),
  "function for a web stream": (write, bytes) => write(() => new Blob([bytes]).stream()),
  "function for a Node.js stream": (write, bytes) => write(() => liveStream(bytes)),
  "generator that reuses its buffer": (write, bytes) =>
    write(function* () {
      const shared = Buffer.alloc(1000);
      for (const piece of piecesOf(bytes, shared.length)) yield shared.subarray(0, piece.copy(shared));
    }),
};

/** Each wraps a stream that cannot be opened again. */
const ONE_SHOT = {
  "same stream": (stream) => stream,
  "piped stream": (stream) => stream.pipe(new PassThrough()),
  "gzipped stream": (stream) => stream.pipe(createGzip()),
  "new iterator of a stream": (stream) => stream.iterator({ destroyOnReturn: false }),
};

test("uploads through a proxy that refuses, cuts and stalls are whole, or fail", async (t) => {
  const seed = env.TEST_SEED ?? randomInt(2 ** 32);
  t.diagnostic(`TEST_SEED=${seed}`);
  const oneShot = Object.entries(ONE_SHOT).map(([kind, wrap]) => [
    kind,
    (write, bytes, stream = liveStream(bytes)) => write(() => wrap(stream)),
  ]);
  const upload = async ([kind, start], round) => {
    const name = `${seed}/${kind}/${round}`;
    const random = generator(name);
    const size = [random(3), random(60_000), random(600_000), random(600_000)][random(4)];
    // In uniform contents, any remainder begins like the whole.
    const noise = () => createHash("shake128", { outputLength: size }).update(name).digest("hex").slice(0, size);
    const bytes = Buffer.from(round === 0 ? "0".repeat(size) : noise());
    // Only a source of known size gives up on a hung connection soon: after timeout / addresses.
    const url = await faultyProxy(random, size, /^(string|view|ArrayBuffer|buffer|Blob)/.test(kind));
    const heap = new Client(...Array(20).fill(url), { timeout: 30, learnMembers: false }).heap(name);
    const result = await start((source) => heap.write(source), bytes).catch((error) => error);
    if (result instanceof Error) {
      assert.ok(kind in ONE_SHOT && /same bytes|new stream/.test(result.message), `${name}: ${result.stack}`);
      if (!await client.heap(name).info()) return;
      assert.ok(result.outcomeUnknown, name);
    }
    const stored = await client.heap(name).read();
    assert.equal(sha256(kind === "gzipped stream" ? gunzipSync(stored) : stored), sha256(bytes), name);
  };
  await Promise.all(
    [...Object.entries(REPEATABLE), ...oneShot].flatMap((kind) => [0, 1].map((round) => upload(kind, round))),
  );
});

test("the remainder of a stream is not stored, even if it begins like the stream", async () => {
  await client.heap("remainder").write("before");
  const breaking = await serve((request) => request.once("data", () => request.socket.destroy()));
  for (const [kind, wrap] of Object.entries(ONE_SHOT)) {
    const stream = liveStream(Buffer.alloc(1_000_000));
    const write = inOrder(breaking, urls[0]).heap("remainder").write(() => wrap(stream));
    await assert.rejects(write, /same bytes|new stream/, kind);
  }
  assert.equal(await text(client.heap("remainder").stream()), "before");
});

test("a retry with other bytes of the same length fails, and reports that the first may be stored", async () => {
  const heap = new Client(await spoiling(urls[0], "PUT", (response) => response.destroy())).heap("other");
  const versions = ["first", "other"];
  await assert.rejects(heap.write(() => versions.shift()), { name: "SourceChanged", outcomeUnknown: true });
  assert.equal(await text(heap.stream()), "first");
});

test("a refused connection does not use up a stream, but an earlier write or reader does", async () => {
  const closed = createServer().listen(0, "127.0.0.1");
  await once(closed, "listening");
  const heap = inOrder(`http://127.0.0.1:${closed.address().port}`, urls[0]).heap("used");
  await once(closed.close(), "close");
  const pieces = piecesOf(Buffer.from("whole"));
  await heap.write(() => pieces);
  await assert.rejects(heap.write(() => pieces), /already read/);
  for (const stream of [Readable.from(["text"]), new Blob(["text"]).stream()]) {
    await buffer(stream);
    await assert.rejects(heap.write(() => stream), /already read/);
  }
  assert.equal(await text(heap.stream()), "whole");
});

test("a file that changes during its upload is not stored", async () => {
  const bytes = Buffer.alloc(1_000_000, "1");
  const heap = client.heap("file");
  const changes = {
    rewritten: (path) => fs.writeFileSync(path, Buffer.alloc(bytes.length, "2"), { flag: "r+" }),
    truncated: (path) => fs.truncateSync(path, 1000),
    "rewritten and grown": (path) => fs.writeFileSync(path, Buffer.alloc(bytes.length + 1, "2"), { flag: "r+" }),
  };
  const write = (openStream, change) => {
    const path = fileOf(bytes);
    fs.utimesSync(path, 1, 1);
    return heap.write(async () => {
      const stream = await openStream(path);
      return stream.once("readable", () => change(path));
    });
  };
  for (const openStream of [fs.createReadStream, async (path) => (await open(path)).createReadStream()]) {
    for (const [name, change] of Object.entries(changes)) {
      await assert.rejects(write(openStream, change), SourceChanged, name);
    }
  }
  assert.equal(await heap.info(), null);
  const replace = (path) => fs.renameSync(fileOf("other"), path);
  assert.equal((await write(fs.createReadStream, replace)).digest, sha256(bytes));
});

test("a file that only grows is stored as a prefix, also by a retry", async () => {
  const bytes = Buffer.alloc(1_000_000, "1");
  const grow = (path) => fs.appendFileSync(path, "2");
  for (const openStream of [fs.createReadStream, async (path, range) => (await open(path)).createReadStream(range)]) {
    for (const [options, expected] of [[{}, `${bytes}2`], [{ start: 5, end: 499_999 }, bytes.subarray(5, 500_000)]]) {
      const path = fileOf(bytes);
      const source = async () => (await openStream(path, options)).once("readable", () => grow(path));
      assert.equal((await client.heap("grown").write(source)).digest, sha256(expected));
    }
  }
  const path = fileOf(bytes);
  const failing = await proxy(urls[0], (_, response) => {
    grow(path);
    response.destroy();
  });
  const stored = await inOrder(failing, urls[0]).heap("grown").write(() => fs.createReadStream(path));
  assert.ok(fs.statSync(path).size > bytes.length);
  assert.equal(stored.digest, sha256(bytes));
});

test("a Blob that has more or fewer bytes than its size is not stored", async () => {
  for (const pieces of [["12"], ["1234", "5"]]) {
    const blob = new Blob(["1234"]);
    blob.stream = async function* () {
      for (const piece of pieces) yield await sleep(20, piece);
    };
    await assert.rejects(client.heap("blob").write(blob), { name: "SourceChanged", outcomeUnknown: false });
  }
  assert.equal(await client.heap("blob").info(), null);
});

test("a detached buffer is rejected, and text may be split inside a character", async () => {
  const detached = new Uint8Array(8);
  structuredClone(detached, { transfer: [detached.buffer] });
  await assert.rejects(client.heap("text").write(detached), /detached/);
  assert.equal((await client.heap("text").write(() => "a😀b".split(""))).digest, sha256("a😀b"));
});

test("an acknowledgement of other bytes is an error", async () => {
  for (const change of [{ size: 3 }, { digest: sha256("evil") }]) {
    const url = await proxy(urls[0], async (_, response, answer) => {
      response.setHeader("Raftd-Version", answer.headers["raftd-version"]).end(
        JSON.stringify({ ...JSON.parse(await text(answer)), ...change }),
      );
    });
    await assert.rejects(new Client(url).heap("acknowledged").write("good"), /not the ones sent/);
  }
});
