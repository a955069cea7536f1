// When a client fetches the members, and where its requests and its token go afterwards.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { execPath } from "node:process";
import { test } from "node:test";
import { Discovery } from "../src/core/discovery.js";
import { Surveyor } from "../src/core/survey.js";
import { Client, Unavailable } from "../src/index.js";
import { inOrder, serve, until } from "./cluster.js";
import { MockCluster } from "./mock-cluster.js";
import { seeded } from "./random.js";

const PUT = "/v1/kv/key";
const LIST = "/v1/members";
const PATIENT = { token: "secret", timeout: 50 };

/** Three mock nodes, and a clock that can skip. There is no survey, and a fetch has no delay and no timeout. */
async function setUp(t) {
  const timer = setInterval(() => {}, 1000);
  t.after(() => clearInterval(timer));
  t.mock.method(AbortSignal, "timeout", (milliseconds) => {
    const controller = new AbortController();
    if (milliseconds < 1000) setTimeout(() => controller.abort());
    return controller.signal;
  });
  t.mock.method(Surveyor.prototype, "startIfDue", () => {});
  const real = performance.now.bind(performance);
  let skipped = 0;
  t.mock.method(performance, "now", () => real() + skipped);
  const spies = ["responded", "streamed"].map((name) => t.mock.method(Discovery.prototype, name));
  const fetches = () => Promise.all(spies.flatMap(({ mock }) => mock.calls.map(({ result }) => result)));
  const ours = await MockCluster.ofThree();
  return {
    ours,
    first: ours.members[0],
    fetches,
    skip: (seconds) => skipped += seconds * 1000,
    /** Also waits for the fetch that a call starts. */
    async put(client, times = 1) {
      for (let count = 0; count < times; count++) await client.put("key", "value").then(fetches);
    },
    /** The error of a call whose time runs out once the condition holds. */
    async failure(client, condition) {
      const failed = client.put("key", "value").then(() => assert.fail("it succeeded"), (error) => error);
      await until(condition);
      // A skip of the steady clock would count as a pause of the event loop, which extends a call.
      const later = Date.now() + 60_000;
      const clock = t.mock.method(Date, "now", () => later);
      return await failed.finally(() => clock.mock.restore());
    },
  };
}

const hasOnlyBeenChecked = ({ requests }) =>
  requests.every(({ url, headers }) => url === "/livez" && !headers.authorization);

test("random replacements fail no call, and send nothing to another cluster", async (t) => {
  const { ours, put, skip } = await setUp(t);
  const theirs = new MockCluster("theirs");
  const pick = seeded(t);
  const given = ours.members.slice(pick([0, 1, 2]));
  const client = new Client(...given.map(({ url }) => url), PATIENT);
  await put(client);
  for (let round = 0; round < 15; round++) {
    await ours.add();
    await put(client, pick([0, 1]));
    const old = pick(ours.members.slice(0, -1));
    ours.remove(old);
    old.isDead = pick([false, true]);
    // The client takes a given address on trust, until it knows that its member has left.
    if (given.includes(old)) await put(client);
    skip(5);
    if (pick([false, true])) theirs.takeOver(old);
    await put(client);
    const down = pick(ours.members);
    down.isDead = true;
    await put(client);
    down.isDead = false;
  }
  assert.ok(theirs.members.every(hasOnlyBeenChecked));
});

test("unchanged members cost one fetch, and learned nodes get nothing", async (t) => {
  const { ours, first, put, skip } = await setUp(t);
  const client = new Client(first.url, PATIENT);
  for (let round = 0; round < 3; round++) await put(client).then(() => skip(3600));
  assert.deepEqual(ours.members.map(({ paths }) => paths), [[PUT, LIST, PUT, PUT], [], []]);
  assert.equal(first.requests[1].headers.authorization, "Bearer secret");
});

test("a learned node is checked before its first request, and after a pause", async (t) => {
  const { ours, first, put } = await setUp(t);
  const client = new Client(first.url, PATIENT);
  await put(client);
  first.isDead = true;
  // A stall of this process must not count as idle time.
  const [steady, wall] = [performance.now(), Date.now()];
  let seconds = 0;
  t.mock.method(performance, "now", () => steady + seconds * 1000);
  t.mock.method(Date, "now", () => wall);
  for (seconds of [0, 4, 8, 14]) await put(client);
  assert.deepEqual(ours.members.slice(1).flatMap(({ paths }) => paths), ["/livez", PUT, PUT, PUT, "/livez", PUT]);
});

test("given nodes are asked first, even if they failed earlier", async (t) => {
  const { ours, put, skip } = await setUp(t);
  const [first, second, learned] = ours.members;
  const client = inOrder(first.url, second.url, PATIENT);
  await put(client);
  for (const down of [first, second, first]) {
    down.isDead = true;
    await put(client);
    down.isDead = false;
    skip(10);
  }
  assert.deepEqual(learned.paths, []);
});

test("the error names an address of another cluster", async (t) => {
  const { ours, first, put, skip, failure } = await setUp(t);
  const theirs = new MockCluster("theirs");
  const client = new Client(first.url, PATIENT);
  await put(client);
  ours.remove(first);
  await put(client);
  skip(5);
  for (const node of [first, ...ours.members]) theirs.takeOver(node);
  const error = await failure(client, () => ours.members.every(({ requests }) => requests.length > 1));
  assert.match(error.message, /Nothing was changed.*not a node of cluster ours/);
  assert.ok(theirs.members.every(hasOnlyBeenChecked));
});

test("a restored cluster at a given address replaces the members", async (t) => {
  const { ours, first, put } = await setUp(t);
  const client = new Client(first.url, PATIENT);
  await put(client);
  for (const node of ours.members) node.isDead = true;
  const restored = new MockCluster("restored");
  restored.takeOver(first);
  const second = await restored.add();
  await put(client);
  first.isDead = true;
  await put(client);
  assert.ok(second.paths.includes(PUT));
});

test("a client behind a proxy asks once and learns nothing, and one without learnMembers never asks", async (t) => {
  const { ours, first, put, skip, failure } = await setUp(t);
  const behindProxy = new Client(await serve((...exchange) => first.respond(...exchange)), PATIENT);
  const withoutLearning = new Client(first.url, { ...PATIENT, learnMembers: false });
  for (const client of [behindProxy, behindProxy, withoutLearning]) await put(client).then(() => skip(3600));
  assert.deepEqual(first.paths, [PUT, LIST, PUT, PUT]);
  ours.remove(first);
  for (const client of [behindProxy, withoutLearning]) {
    first.requests = [];
    assert.ok(await failure(client, () => first.requests.length > 1) instanceof Unavailable);
  }
  assert.deepEqual(ours.members.flatMap(({ paths }) => paths), []);
  assert.throws(() => new Client(first.url, { learnMembers: "no" }), /learnMembers must be a boolean/);
});

test("a lagging node neither reverts the list nor causes a fetch for each call", async (t) => {
  const { ours, put } = await setUp(t);
  const [first, second, third] = ours.members;
  const client = new Client(first.url, PATIENT);
  second.stuckAt = ours.history.length - 1;
  const newest = await ours.add();
  await put(client);
  first.isDead = third.isDead = newest.isDead = true;
  await put(client);
  const frozen = performance.now();
  const clock = t.mock.method(performance, "now", () => frozen);
  await put(client, 5);
  clock.mock.restore();
  assert.ok(second.paths.filter((path) => path === LIST).length <= 2);
  second.isDead = true;
  newest.isDead = false;
  await put(client);
});

test("a failed fetch is retried with backoff", async (t) => {
  const { first, put } = await setUp(t);
  let now = 0;
  t.mock.method(performance, "now", () => now);
  for (const [status, body] of [[503, ""], [200, "<p>"], [200, "{}"], [200, "null"]]) {
    first.onList = (response) => response.writeHead(status).end(body);
    first.requests = [];
    const client = new Client(first.url, PATIENT);
    for (const [seconds, count] of [[0, 1], [1, 2], [1, 2], [60, 3]]) {
      now += seconds * 1000;
      await put(client, 2);
      assert.equal(first.paths.filter((path) => path === LIST).length, count);
    }
  }
});

test("a client with only a watch follows the members, even if its first fetch fails", async (t) => {
  const { ours, first, fetches, skip } = await setUp(t);
  const feed = new Client(first.url, PATIENT).watch("key");
  const changes = feed[Symbol.asyncIterator]();
  const deliver = async (node, revision) => {
    const next = changes.next();
    await until(() => node.watches.length > 0);
    node.watches[0].write(`id: ${revision}\nevent: delete\ndata: {"key":"key","revision":${revision}}\n\n`);
    assert.equal((await next).value.revision, revision);
    await fetches();
  };
  first.onList = (response) => response.writeHead(503).end();
  await deliver(first, 1);
  first.onList = undefined;
  skip(30);
  await deliver(first, 2);
  const newest = await ours.add();
  skip(30);
  await deliver(first, 3);
  for (const node of ours.members.slice(0, -1)) ours.remove(node);
  first.watches[0].end();
  await deliver(newest, 4);
  feed.close();
});

test("a fetch neither delays a call nor keeps a program alive", async (t) => {
  const { first } = await setUp(t);
  first.onList = () => {};
  const program = `
    import { Client } from ${JSON.stringify(new URL("../src/index.js", import.meta.url))};
    const { timeout } = AbortSignal;
    AbortSignal.timeout = (milliseconds) => timeout(milliseconds < 1000 ? milliseconds : 600_000);
    const client = new Client(${JSON.stringify(first.url)}, { timeout: 50 });
    await client.put("key", "");
    await new Promise((go) => process.stdin.on("end", go).resume());
    await client.put("key", "");`;
  const child = spawn(execPath, ["--input-type=module", "-e", program], { stdio: ["pipe", "inherit", "inherit"] });
  t.after(() => child.kill());
  await until(() => first.paths.includes(LIST));
  child.stdin.end();
  assert.deepEqual(await once(child, "exit"), [0, null]);
  assert.deepEqual(first.paths, [PUT, LIST, PUT]);
});
