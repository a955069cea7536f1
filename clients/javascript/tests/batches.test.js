// A feed delivers a staged batch as one `session_append` for each entry.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { Client } from "raftd";
import { pass, proxy, startCluster, take } from "./cluster.js";
import { range } from "./streams.js";

const { urls } = await startCluster();
const client = new Client(...urls, { timeout: 50 });

const COUNT = 2100;
const BATCH = range(COUNT).map((index) => `entry ${index}`);
const OTHERS = Array(COUNT).fill({ data: "other" });
const appends = (changes) => changes.map(({ index, entry }) => [index, entry && entry.data]);

async function written(batch = BATCH, log = client.session(randomUUID())) {
  const { revision } = await log.replace(batch.map((data) => ({ data })));
  return { log, revision, options: { session: log.name, fromRevision: revision } };
}

test("each entry arrives once", async () => {
  for (const batch of [BATCH, range(8).map((digit) => String(digit).repeat(1_400_000))]) {
    const { log, revision, options } = await written(batch);
    await log.appendMessage("later");
    const changes = await take(client.feed(options), batch.length + 1);
    assert.deepEqual(appends(changes), [...[...batch, "later"].entries()]);
    const [entry] = await take(log.entries(), 1);
    const id = `${revision}.0+0`;
    assert.deepEqual(changes[0], { type: "session_append", session: log.name, index: 0, entry, revision, id });
    assert.equal(changes.at(-2).id, `${revision}.0`);
  }
});

test("a new feed, or the next loop, resumes after any entry", async () => {
  for (const truncates of [false, true]) {
    const log = client.session(randomUUID());
    if (truncates) await log.appendMessage("old");
    const { options } = await written(BATCH, log);
    await log.appendMessage("later");
    const changes = await take(client.feed(options), COUNT + 1 + truncates);
    assert.equal(changes[0].type, truncates ? "session_truncate" : "session_append");
    for (const count of [1, 2, 1000, 1001, changes.length - 2, changes.length - 1]) {
      const interrupted = client.feed(options);
      await take(interrupted, count);
      for (const feed of [interrupted, client.feed({ session: log.name, after: changes[count - 1].id })]) {
        assert.deepEqual(await take(feed, changes.length - count), changes.slice(count));
      }
    }
  }
});

const CHANGES = {
  popped: [[(log) => log.pop()], 0, COUNT - 1],
  trimmed: [[(log) => log.trim(1500)], 1500, COUNT],
  replaced: [[(log) => log.replace(OTHERS, { start: 1200 })], 0, 1200],
  "changed several times": [
    [(log) => log.pop(), (log) => log.trim(5), (log) => log.write({ truncate: 7, append: [{ data: "other" }] })],
    5,
    7,
  ],
  "trimmed and replaced": [[(log) => log.trim(5), (log) => log.replace(OTHERS)], 0, 0],
  deleted: [[(log) => log.delete()], 0, 0],
  recreated: [[(log) => log.delete(), (log) => log.replace(OTHERS)], 0, 0],
};
for (const [name, [steps, start, end]] of Object.entries(CHANGES)) {
  test(`only removed entries are null if the log was ${name}`, async () => {
    const { log, options } = await written();
    for (const step of steps) await step(log);
    const expected = BATCH.map((data, index) => [index, index >= start && index < end ? data : null]);
    assert.deepEqual(appends(await take(client.feed(options), COUNT)), expected);
  });
}

test("a broken connection within a batch loses nothing, and no page is read", async () => {
  const { options } = await written();
  const paths = [];
  const url = await proxy(urls[0], (request, response, answer) => {
    if (request.url === "/readyz" || paths.push(request.url) > 1) return pass(request, response, answer);
    let text = "";
    answer.on("data", (part) => {
      text += part;
      if (text.length > 50_000 && !response.headersSent) {
        response.writeHead(200, answer.headers).end(text.slice(0, 50_000));
      }
    });
  });
  const changes = await take(new Client(url, { timeout: 50 }).feed(options), COUNT);
  assert.deepEqual(appends(changes), [...BATCH.entries()]);
  assert.deepEqual(paths.map((path) => path.split("?")[0]), ["/v1/watch", "/v1/watch"]);
});

test("close and the signal stop a feed within a batch", async () => {
  const { options } = await written();
  const caller = new AbortController();
  let count = 0;
  async function read(feed, stop) {
    for await (const _ of feed) stop(feed, count++);
  }
  await read(client.feed(options), (feed) => feed.close());
  await assert.rejects(read(client.feed({ ...options, signal: caller.signal }), () => caller.abort()), {
    name: "AbortError",
  });
  assert.equal(count, 2);
});
