// Keys, session logs, the feed and purges on a healthy cluster.

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { AbortError, Client, Conflict, InvalidRequest, NotFound } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { serve, startCluster, take } from "./cluster.js";

const { urls } = await startCluster();
const client = new Client(...urls);
const BYTES = Uint8Array.of(0, 255, 128);

test("keys with conditions, odd names and pages", async () => {
  const keys = ["k/../a", "k/b c+?#%", "k/ü"];
  for (const key of keys) await client.put(key, BYTES, { expectedRevision: 0 });
  const listed = await take(client.list("k/", { limitPerPage: 1 }));
  assert.deepEqual(listed.map(({ key, value }) => [key, value]), keys.map((key) => [key, BYTES]));
  assert.deepEqual(await client.get(keys[1]), listed[1]);
  await assert.rejects(client.put(keys[0], "", { expectedRevision: 0 }), Conflict);
  await assert.rejects(client.delete(keys[0], { expectedRevision: listed[1].revision }), Conflict);
  assert.equal(await client.delete(keys[0], { expectedRevision: listed[0].revision }), true);
  assert.equal(await client.get(keys[0]), null);
  assert.equal(await client.deletePrefix("k/"), 2);
});

test("a transaction takes one branch", async () => {
  await client.put("t", BYTES);
  const operations = [{ put: "t", value: "grün" }, { delete: "none" }, { put: "new", value: BYTES }];
  const run = () => client.transaction([{ key: "t", value: BYTES }], operations, { otherwise: [{ get: "t" }] });
  assert.deepEqual((await run()).results, [false, false, true]);
  const { succeeded, results } = await run();
  assert.deepEqual([succeeded, results[0].text], [false, "grün"]);
});

test("binary values of any size pass through a transaction", async () => {
  for (const length of [0, 1, 4095, 4096, 4097, 1 << 20]) {
    const value = Uint8Array.from({ length }, (_, index) => 255 - index % 251);
    await client.transaction([], [{ put: "large", value }]);
    assert.deepEqual((await client.get("large")).value, value);
    assert.deepEqual((await client.transaction([], [{ get: "large" }])).results[0].value, value);
  }
});

test("a log is appended to, forked, trimmed and deleted", async () => {
  const log = client.session("s/1");
  assert.deepEqual([await log.latest(), await log.info()], [null, null]);
  await log.append("a", "h0", { expectedHead: null, tags: { kind: "first" } });
  await assert.rejects(log.append("b", "h1", { expectedHead: null }), Conflict);
  await assert.rejects(log.append("b", "h1", { expectedIndex: 0 }), Conflict);
  for (const _ of [1, 2]) assert.equal(await log.append("b", "h1", { inputHeap: "h0", idempotencyKey: "job" }), 1);
  assert.deepEqual((await take(log.entries({ newestFirst: true }))).map((entry) => entry.inputHeap), ["h0", null]);
  const fork = await log.fork("s/2", { through: 0 });
  const { revision, changedAt, size: _, ...info } = await fork.info();
  const extent = { firstIndex: 0, nextIndex: 1, forkedFrom: { session: "s/1", through: 0 } };
  assert.deepEqual(info, {
    ...extent,
    epoch: revision,
    ttl: null,
    expiresIn: null,
    state: {},
    closed: null,
    writer: null,
  });
  assert.ok(revision > 0 && changedAt instanceof Date);
  await assert.rejects(log.fork("s/2"), Conflict);
  await assert.rejects(log.fork("s/3", { through: 9 }), NotFound);
  assert.deepEqual([await log.trim(1), await fork.delete(), await take(client.sessions("s/"))], [1, true, ["s/1"]]);
  assert.deepEqual(await take(client.taggedHeaps({ kind: "first" })), [{ heap: "h0", tags: { kind: "first" } }]);
});

test("integers beyond 2^53 come back whole, and nothing else changes", async () => {
  const meta = { large: 2n ** 63n - 1n, low: [-(2n ** 53n) - 1n], safe: 2 ** 53 - 1, text: '\\"12345678901234567890' };
  await client.session("numbers").append("", "h", { meta: { ...meta, third: 1 / 3 } });
  assert.deepEqual((await client.session("numbers").latest()).meta, { ...meta, third: 1 / 3 });
});

test("a feed has all kinds in order, and goes on in the middle of a revision", async () => {
  const feed = await client.feed().start();
  await client.transaction([], [{ put: "f/1", value: "a: b\n\n" }, { put: "f/2", value: "" }]);
  await client.session("f").append("x", "h");
  await client.session("f").fork("g");
  await client.heap("f").replaceTags({ a: "b" });
  const [first] = await take(feed, 1);
  const rest = await take(feed, 4);
  assert.deepEqual([first.text, rest[1].entry.code], ["a: b\n\n", "x"]);
  assert.deepEqual(rest.map(({ type }) => type), ["put", "session_append", "session_fork", "heap_tags"]);
  assert.deepEqual(await take(client.feed({ after: first.id }), 4), rest);
});

test("a waiting feed ends when it is closed or aborted, and leaves no listener", async () => {
  const [fromRevision, caller] = [await client.put("quiet", ""), new AbortController()];
  const follow = async (end) => {
    const feed = client.watch("quiet", { fromRevision, signal: caller.signal });
    for await (const _ of feed) setTimeout(end, 0, feed);
  };
  await follow((feed) => feed.close());
  await assert.rejects(follow(() => caller.abort()), AbortError);
  assert.deepEqual(getEventListeners(caller.signal, "abort"), []);
});

test("mistakes are named", async () => {
  assert.throws(() => new Client(), /at least one/);
  assert.throws(() => new Client("127.0.0.1:1"), /not a node address/);
  assert.throws(() => new Client(["http://127.0.0.1:1"]), /as separate arguments/);
  assert.throws(() => new Client("http://127.0.0.1:1", { timeout: 5000 }), /seconds/);
  await assert.rejects(client.delete(".."), RangeError);
  await assert.rejects(client.put("k", { an: "object" }), /serialize/);
  await assert.rejects(client.put("k", "", { lease: "two\nlines" }), TypeError);
  await assert.rejects(client.put("k".repeat(2000), ""), InvalidRequest);
});

test("an argument of the wrong type gets a TypeError that says what is accepted", async () => {
  const [heap, session] = [client.heap("types"), client.session("types")];
  const lease = await client.lease("types");
  await lease.release();
  for (
    const [call, message] of [
      [() => new Client(urls[0], { timeout: true }), /timeout must be a number/],
      [() => new Client(urls[0], { token: 7 }), /string, bytes or a function/],
      [() => client.get(Symbol()), /must be a string, but got symbol/],
      [() => client.get("\uD800"), /surrogate/],
      [() => client.get("k", AbortSignal.abort()), /pass { signal }/],
      [() => client.get("k", { signal: new AbortController() }), /an AbortSignal/],
      [() => client.put("k", Promise.resolve("")), /`await` missing/],
      [() => client.put("k", "", 30), /object such as .*ttl/],
      [() => client.put("k", "", lease), /pass { lease }/],
      [() => client.put("k", "", { lease: null }), /a Lease/],
      [() => client.put("k", "", { endsWith: Promise.resolve(lease) }), /a Lease/],
      [() => client.put("k", "", { ttl: "5s" }), /number of seconds/],
      [() => client.delete("k", { expectedRevision: {} }), /an integer/],
      [() => client.deletePrefix({ prefix: "k" }), /prefix must be a string/],
      [() => client.list({ prefix: "k" }), /prefix must be a string/],
      [() => client.watch(["a", "b"]), /prefix must be a string/],
      [() => client.feed("k"), /object such as { keys/],
      [() => client.feed({ keys: true }), /keys must be a string/],
      [() => client.transaction({ key: "k", exists: true }, []), /array of { key/],
      [() => client.transaction([], [{ set: "k" }]), /array of { put/],
      [() => client.lease("k", { ttl: "15" }), /number of seconds/],
      [() => client.holder("k", { wait: NaN }), /number of seconds/],
      [() => client.taggedHeaps(new Map([["a", "b"]])), /plain object/],
      [() => heap.write({ a: 1 }), /string, bytes, a Blob, or a function/],
      [() => heap.write(() => 7), /must return a stream/],
      [() => heap.write(() => [1, 2]), /must yield strings or bytes/],
      [() => heap.write("", "text/plain"), /object such as { type/],
      [() => heap.read({ end: 1.5 }), /end must be an integer/],
      [() => heap.compose("a"), /array of heap names/],
      [() => heap.replaceTags(new Map()), /plain object/],
      [() => heap.mergeTags({ a: 1 }), /strings or null/],
      [() => session.append("code"), /outputHeap must be a string/],
      [() => session.append("", "h", { meta: new Map() }), /plain object/],
      [() => session.entries({ newestFirst: "false" }), /a boolean/],
      [() => session.fork(session), /must be a string/],
      [() => session.trim({ before: 1 }), /an integer/],
    ]
  ) await assert.rejects(async () => await call(), { name: "TypeError", message }, String(call));
});

test("URLs, numbers in strings, and null for an option are accepted", async () => {
  const lenient = new Client(new URL(urls[0]), { timeout: "20\r" });
  const revision = await lenient.put("2024/a", "", { ttl: "600\r", idempotencyKey: 7, signal: null });
  await new Client(new URL(urls[0])).put("2024/a", "", { expectedRevision: String(revision), ttl: null });
  await lenient.put("2024/a", "", false);
  assert.equal((await take(lenient.list(2024, { limitPerPage: "1" }))).length, 1);
});

test("wait can be true", async () => {
  await (await client.lease("mapped", { wait: true })).release();
});

test("a write sends its arguments as they were at the call", async () => {
  const [value, meta] = [Uint8Array.of(1), { step: 1 }];
  const writes = [client.put("copied", value), client.session("copied").append("", "h", { meta })];
  value[0] = meta.step = 2;
  await Promise.all(writes);
  assert.deepEqual((await client.get("copied")).value, Uint8Array.of(1));
  assert.deepEqual((await client.session("copied").latest()).meta, { step: 1 });
});

test("errors keep their names when a minifier renames the classes", async () => {
  const source = readFileSync(new URL("../src/base/errors.js", import.meta.url), "utf8");
  const renamed = source.replace(/^export class (\w+)/gm, ";export const $1 = class a");
  const errors = await import(`data:text/javascript,${encodeURIComponent(renamed)}`);
  for (const [name, Class] of Object.entries(errors)) assert.equal(new Class("1").name, name);
  assert.equal(new (class Custom extends errors.Conflict {})("").name, "Custom");
});

test("a key that is no text does not break a list", async () => {
  await fetch(`${urls[0]}/v3/kv/put`, { method: "POST", body: JSON.stringify({ key: btoa("binary/\xff") }) });
  assert.deepEqual((await take(client.list("binary/"))).map(({ key }) => key), ["binary/\ufffd"]);
});

test("summaries and listings have a log's size", async () => {
  await client.session("sized").appendMessage("x".repeat(5000));
  const [{ size }] = await take(client.sessionDetails("sized"));
  assert.ok(size > 5000);
  assert.equal((await client.session("sized").info()).size, size);
});

test("a purge returns when every member is done, and erases the outcomes that have data", async () => {
  const read = () =>
    client.transaction([], [{ get: "secret" }, { put: "seen", value: "" }], { idempotencyKey: "read" });
  await client.put("secret", "marker");
  await read();
  await client.delete("secret");
  await client.purge();
  assert.ok((await (await fetch(`${urls[0]}/v1/purge`)).json()).done);
  await assert.rejects(read(), { name: "OutcomeErased", outcomeUnknown: true });
});

test("an incomplete purge names its members: after the timeout, or at once if they need the operator", async () => {
  for (const [leftovers, timeout, outages] of [[[], 0, 0], [["old"], Infinity, 1]]) {
    const members = [{ node_id: "n0", done: true }, { node_id: "n1", done: false, reason: "why", leftovers }];
    let polls = 0;
    const url = await serve((request, response) => {
      if (request.url === "/v1/purge?index=7" && polls++ < outages) response.writeHead(503, { "Retry-After": 60 });
      response.end(JSON.stringify({ index: 7, done: false, members }));
    });
    await assert.rejects(new Client(url).purge({ timeout }), {
      name: "PurgeIncomplete",
      message: /n1: why/,
      members: [{ nodeId: "n1", reason: "why", leftovers }],
    });
    assert.equal(polls, outages + 1);
  }
});

test("calls can share the options that have the same result in each", async (t) => {
  const lease = await client.lease("shared", { ttl: 600 });
  t.after(() => lease.release(new Event("abort")));
  const shared = { signal: new AbortController().signal, lease, absent: undefined };
  const log = client.session("shared/1");
  await log.appendMessage("hi", { ...shared, id: "m" });
  await log.info(shared);
  await log.renew({ ifExists: true });
  await assert.rejects(log.renew({ ttl: 600 }), /Session.renew does not take the option ttl: it takes lease/);
  await assert.rejects(log.writer(() => {}, shared), /Session.writer does not take the option lease/);
  await log.writer((writer) => Promise.all([{ dryRun: true }].map(writer.write, writer)), { leaseTtl: 600 });
  assert.equal(await log.delete({ ...shared, ifExists: true }), true);
});

test("an option that would be ignored changes nothing", async () => {
  await assert.rejects(client.lease("dry", { dryRun: true }), /no dry run/);
  assert.equal(await client.holder("dry"), null);
  assert.throws(() => new RaftdSessionStore(client, { ifRevision: 1 }), /does not take the option ifRevision/);
  assert.throws(() => new Client("http://127.0.0.1:1", { timeOut: 1 }), /it takes token, authority, timeout/);
  assert.throws(() => client.feed({ prefix: "ada/" }), /does not take the option prefix: it takes keys/);
  assert.throws(() => client.session("chat", { ttl: 60 }), /it takes no options/);
  const log = client.session("own job");
  await assert.rejects(log.reply("r").start({ append: [{ data: "Hi" }], job: "nightly" }), /TypeError: .*queue.job/);
  assert.equal(await log.info(), null);
  const both = { expectedRevision: await client.put("both", ""), ifRevision: (await log.write()).revision };
  for (const call of [() => log.write(both), () => log.delete(both), () => client.delete("both", both)]) {
    await assert.rejects(call, /different values/);
  }
});

test("inherited conditions count, and so does each member of a transaction's condition", async () => {
  class Options {
    get dryRun() {
      return true;
    }
  }
  await client.put("inherited", "same");
  const stale = await client.get("inherited");
  const revision = await client.put("inherited", "same");
  await assert.rejects(client.delete("inherited", new Options()), /no dry run/);
  await assert.rejects(client.delete("inherited", Object.create({ "If-Match": '"1"' })), /guard it with ifRevision/);
  await assert.rejects(client.delete("inherited", Object.create({ ifRevision: stale.revision })), Conflict);
  const holds = async (condition) => (await client.transaction([condition], [])).succeeded;
  assert.equal(await holds(stale), false);
  assert.equal(await holds({ ...stale, revision }), true);
  assert.equal(await holds({ ...stale, revision, exists: false }), false);
});

test("a transaction compares the revision of every entry, or rejects them", async () => {
  await client.transaction([], Array.from({ length: 128 }, (_, index) => ({ put: `many/${index}`, value: "a" })));
  const entries = await take(client.list("many/"), 128);
  await assert.rejects(client.transaction(entries.slice(0, 65), []), /RangeError: .* pass \{ key, revision \}/);
  const revisions = entries.map(({ key, revision }) => ({ key, revision }));
  assert.equal((await client.transaction(revisions, [{ put: "many/0", value: "a" }])).succeeded, true);
  assert.equal((await client.transaction(entries.slice(0, 64), [])).succeeded, false);
});
