// Messages, state and expiry in session logs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "raftd";
import { pass, proxy, spoiling, startCluster, take } from "./cluster.js";

const { urls } = await startCluster();
const client = new Client(...urls, { timeout: 50 });

const messages = (...values) => values.map((data) => ({ data }));
const numbered = (count, start = 0) =>
  Array.from({ length: count }, (_, n) => ({ id: `m${start + n}`, data: start + n }));
const dataOf = async (log, options) => (await log.read(options)).entries.map(({ data }) => data);
const nested = (depth) => Array(depth).fill().reduce((inner) => [inner], 1);
const rawEntries = async (name) => (await (await fetch(`${urls[0]}/v1/sessions/${name}/entries`)).json()).entries;

/** A session whose first read is held back until `interfere` has run. */
async function interrupted(name, interfere) {
  let isDone = false;
  const url = await proxy(urls[0], async (request, response, answer) => {
    if (!isDone && request.url.includes("/entries")) {
      isDone = true;
      await interfere();
    }
    pass(request, response, answer);
  });
  return new Client(url, { timeout: 50 }).session(name);
}

test("an object is a message, a string begins a step, and one log can have both", async () => {
  const log = client.session("mixed");
  assert.equal(await log.append({ role: "user", content: "hi" }, { id: "u1", ifRevision: 0 }), 0);
  assert.equal(await log.append("x = 1", "heap"), 1);
  assert.equal(await log.append({ id: 7, data: null }), 2);
  const [message, step, other] = await take(log.entries());
  assert.deepEqual([message.id, message.data, message.code], ["u1", { role: "user", content: "hi" }, ""]);
  assert.deepEqual([step.code, "data" in step, "id" in step], ["x = 1", false, false]);
  assert.deepEqual([other.id, other.data], [undefined, { id: 7, data: null }]);
  assert.deepEqual(await log.latest(), other);
});

test("a write does all of its parts or none", async () => {
  const log = client.session("whole");
  const read = (options) => log.read(options).then(({ storeRevision: _, ...rest }) => rest);
  assert.deepEqual(await read(), { entries: [], state: {}, revision: 0, epoch: 0, nextIndex: 0 });
  const first = await log.write({ append: messages(1, null, 3), set: { a: 1, b: 2 }, ifRevision: 0 });
  assert.deepEqual([first.created, first.nextIndex, first.changedAt instanceof Date], [true, 3, true]);
  const keys = [{ put: "whole", value: Uint8Array.of(255) }];
  const changes = { truncate: 2, append: messages("x"), set: { c: null }, unset: ["a"], ttl: 600, keys };
  await assert.rejects(log.write({ ...changes, ifRevision: 0 }), { name: "Conflict", revision: first.revision });
  await assert.rejects(log.write({ ...changes, lease: "absent;1" }), { name: "LeaseLost" });
  assert.deepEqual([await dataOf(log), await client.get("whole")], [[1, null, 3], null]);
  const { revision, epoch } = await log.write({ ...changes, ifRevision: first.revision });
  const { entries, ...head } = await read({ last: 2 });
  assert.deepEqual(entries.map(({ data }) => data), [null, "x"]);
  assert.deepEqual(head, { revision, epoch, nextIndex: 3, state: { b: 2, c: null } });
  assert.deepEqual(await read({ last: 0 }), { ...head, entries: [] });
  assert.deepEqual([(await client.get("whole")).value, (await log.info()).ttl], [Uint8Array.of(255), 600]);
  await log.write({ ttl: null });
  assert.equal((await log.info()).ttl, null);
  await assert.rejects(log.delete({ ifRevision: revision }), { name: "Conflict" });
  assert.ok(await log.delete({ ifRevision: (await log.info()).revision }));
  await assert.rejects(log.write({ ifRevision: "*" }), { name: "Conflict", revision: 0 });
});

test("data comes back equal, as data_text only where the server needs it", async () => {
  const plain = ["\0 \\ud800 😀", 2n ** 70n, 1e20, -1e300, nested(48), JSON.parse('{"__proto__":12345678901234567e3}')];
  const other = ["\ud800", { "\udc00": 2n ** 70n }, [NaN, -Infinity, "NaN"], nested(49)];
  await client.session("odd").write({ append: messages(...plain, ...other) });
  assert.deepEqual(await dataOf(client.session("odd")), [...plain, ...other]);
  const areText = (await rawEntries("odd")).map((entry) => "data_text" in entry);
  assert.deepEqual(areText, [...plain.map(() => false), ...other.map(() => true)]);
});

test("large entries, and more values than a request may have", async () => {
  const log = client.session("large");
  const [escapes, zeros] = [{ text: "\n".repeat(3e6), id: 2n ** 64n }, Array(400_000).fill(0)];
  await log.append(escapes);
  await log.write({ append: messages(zeros, zeros, zeros) });
  await assert.rejects(log.append({ text: "x".repeat(9 << 20) }), {
    name: "InvalidRequest",
    message: /max-append-size/,
  });
  assert.deepEqual(await dataOf(log), [escapes, zeros, zeros, zeros]);
});

test("no data_text of another writer makes a read throw", async () => {
  const deep = `${"[".repeat(50_000)}NaN${"]".repeat(50_000)}`;
  const append = ['{"n": Infinity, "id": 100000000000000000001}', "{not JSON", deep].map((data_text) => ({
    data_text,
  }));
  const request = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ append }) };
  assert.ok((await fetch(`${urls[0]}/v1/sessions/foreign`, request)).ok);
  const [python, broken, array] = await dataOf(client.session("foreign"));
  assert.deepEqual([python, broken], [{ n: Infinity, id: 100000000000000000001n }, "{not JSON"]);
  assert.ok(Array.isArray(array));
});

test("a read of several pages returns one revision", async () => {
  const log = client.session("pages");
  await log.write({ append: numbered(1000) });
  const { revision } = await log.write({ append: numbered(100, 1000) });
  const before = await (await interrupted("pages", () => log.append({}))).read();
  assert.deepEqual([before.revision, before.entries.map(({ data }) => data)], [revision, [...Array(1100).keys()]]);
  assert.deepEqual(await dataOf(log, { last: 1050 }), [...[...Array(1100).keys()].slice(51), {}]);
  const replace = () => log.write({ truncate: 1, append: messages("new") });
  assert.deepEqual(await dataOf(await interrupted("pages", replace)), [0, "new"]);
});

test("pop removes exactly what it returns, also with rivals and a lost response", async () => {
  const log = client.session("stack");
  const { revision } = await log.write({ append: numbered(10) });
  const unlucky = new Client(await spoiling(urls[0], "POST", (response) => response.destroy())).session("stack");
  assert.equal((await unlucky.pop()).data, 9);
  await assert.rejects(log.pop({ ifRevision: revision }), { name: "Conflict" });
  assert.equal((await (await interrupted("stack", () => log.write({ append: messages("late") }))).pop()).data, "late");
  const popped = await Promise.all(Array.from({ length: 10 }, () => log.pop()));
  assert.deepEqual(popped.map((entry) => entry?.data).sort(), [...Array(9).keys(), undefined]);
  assert.deepEqual([await client.session("no-stack").pop(), await client.session("no-stack").info()], [null, null]);
});

test("appendNew stores each id once, whoever writes, and keeps the state in step", async () => {
  const update = (fresh, { state }) => ({ set: { count: (state.count ?? 0) + fresh.length } });
  await Promise.all([1, 2, 3, 4].map(async () => {
    const log = client.session("once");
    await Promise.all([0, 2, 4, 6].map((start) => log.appendNew(numbered(4, start), { update })));
  }));
  const log = client.session("once");
  assert.deepEqual([await dataOf(log), (await log.read()).state], [[...Array(10).keys()], { count: 10 }]);
  const twice = [...numbered(2, 9), ...numbered(2, 9), ...messages("no id", "no id")];
  assert.equal((await log.appendNew(twice)).appended, 3);
  await client.session("once").write({ truncate: 9 });
  assert.equal((await log.appendNew(numbered(2, 8))).appended, 1);
  await client.session("once").delete();
  await assert.rejects(log.appendNew(numbered(1)), { name: "NotFound" });
  assert.equal((await log.read()).revision, 0);
  assert.equal((await log.appendNew(numbered(1))).created, true);
});

test("renew keeps the revision, and creates nothing", async () => {
  const log = client.session("renewed");
  assert.deepEqual([await log.renew(), await log.info()], [false, null]);
  const { revision } = await log.write({ ttl: 600 });
  assert.deepEqual([await log.renew(), (await log.info()).revision], [true, revision]);
  await assert.rejects(log.renew({ lease: "absent;1" }), { name: "LeaseLost" });
});

test("listing by change and with state, and deleting by prefix", async () => {
  for (const name of ["list/b", "list/a", "list/c", "lists"]) await client.session(name).write({ set: { name } });
  assert.deepEqual(await take(client.sessions("list/", { order: "changed" })), ["list/c", "list/a", "list/b"]);
  const [first] = await take(client.sessionDetails("list/", { state: true }));
  assert.deepEqual(first, { name: "list/a", ...await client.session("list/a").info() });
  const [newest] = await take(client.sessionDetails("list/", { order: "changed" }));
  assert.deepEqual([first.state, newest.name, newest.state], [{ name: "list/a" }, "list/c", null]);
  await assert.rejects(client.deleteSessions(""), { name: "InvalidRequest" });
  assert.deepEqual([await client.deleteSessions("list/"), await take(client.sessions("list"))], [3, ["lists"]]);
});

test("the feed reports messages, truncation, updates and expiry", async () => {
  const feed = await client.feed({ sessions: "watched" }).start();
  const log = client.session("watched");
  await log.append({ text: "\ud800" }, { id: "a" });
  const [{ entry }] = await take(feed, 1);
  assert.deepEqual([entry.id, entry.data], ["a", { text: "\ud800" }]);
  await log.pop();
  await log.write({ ttl: 1 });
  assert.deepEqual((await take(feed, 3)).map(({ id: _id, revision: _revision, ...change }) => change), [
    { type: "session_truncate", session: "watched", nextIndex: 0 },
    { type: "session_update", session: "watched" },
    { type: "session_delete", session: "watched", expired: true },
  ]);
});

test("a message is stored whole, and an entry that was read can be appended again", async () => {
  const [log, copy] = [client.session("whole"), client.session("whole/copy")];
  const said = { id: "own", role: "user", content: "hi" };
  await assert.rejects(log.appendMessage(said, { ifExists: true }), { name: "Conflict" });
  await log.write({ append: [said] });
  assert.equal(await log.appendMessage({ ...said, data: 1 }, { id: "m", ifExists: true, ttl: 600 }), 1);
  assert.equal((await log.info()).ttl, 600);
  await copy.write({ append: (await log.read()).entries });
  const copied = (await copy.read()).entries.map(({ id, data }) => [id, data]);
  assert.deepEqual(copied, [[undefined, said], ["m", { ...said, data: 1 }]]);
  await assert.rejects(log.append("user", "hi"), /TypeError: .* use appendMessage/);
  assert.equal((await log.info()).nextIndex, 2);
});

test("a mistaken argument or guard writes nothing", async () => {
  const log = client.session("mistakes");
  for (
    const [call, message] of [
      [() => log.append([{ role: "user" }]), /one message/],
      [() => log.append({ role: "user" }, "heap"), /code must be a string/],
      [() => log.append({}, { expectedIndex: 0 }), /guard it with ifRevision/],
      [() => log.append("code", "heap", { ifRevision: 1 }), /expectedIndex/],
      [() => log.write({ append: [{ id: "m", role: "user", data: 1 }] }), /without other members/],
      [() => log.write({ append: [{ id: "m" }] }), /\{ data \}/],
      [() => log.appendNew([{ role: "user" }]), /\{ data \}/],
      [() => log.appendNew([{ role: "user", data: 1 }]), /without other members/],
      [() => log.appendMessage("user", "hi"), /options must be an object/],
      [() => log.appendMessage({ tags: new Set(["a"]) }), /contains a Set/],
      [() => log.appendMessage({ image: new Uint8Array(1) }), /contains a Uint8Array/],
      [() => log.append("code", "heap", { ifExists: true }), /expectedIndex/],
      [() => log.write({ append: messages(() => {}) }), /JSON value/],
      [() => log.write({ ifRevision: null }), /an integer or "\*"/],
      [() => log.write({ set: { mean: NaN } }), /strict JSON/],
      [() => log.write({ keys: [{ get: "key" }] }), /put: key/],
      [() => log.appendNew(numbered(1), { ifRevision: 1 }), /ifRevision/],
      [() => log.pop({ idempotencyKey: "key" }), /idempotencyKey/],
      [() => log.read({ last: -1 }), /at least 0/],
    ]
  ) await assert.rejects(call, { name: "TypeError", message });
  assert.equal(await log.info(), null);
});
