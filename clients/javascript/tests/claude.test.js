// The SessionStore for the Claude Agent SDK.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Client } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { agent, CHAT, CONTRACTS, fold, said } from "./claude-contracts.js";
import { pass, proxy, startCluster, take, until } from "./cluster.js";

const { nodes, urls } = await startCluster();
const client = new Client(...urls, { timeout: 50 });

let prefixes = 0;
const newPrefix = () => `test-${prefixes++}/`;
const storeAt = (prefix, options, through = client) =>
  new RaftdSessionStore(through, { prefix, foldSessionSummary: fold, ...options });
const countOf = async (store) => (await store.listSessionSummaries("shop"))[0]?.data.count;

async function leader() {
  let id;
  await until(async () => id = (await (await fetch(`${urls[0]}/v1/cluster`)).json()).leader_id);
  return nodes[Number(id.slice(1))];
}

for (const [name, check] of Object.entries(CONTRACTS)) test(name, () => check(storeAt(newPrefix())));

test("the contracts and a run's lease hold while leaders are killed", async (t) => {
  const run = await storeAt(newPrefix()).exclusive(CHAT);
  t.after(() => run.release());
  const written = [];
  let isOver = false;
  async function check() {
    do await Promise.all(Object.values(CONTRACTS).map((check) => check(storeAt(newPrefix())))); while (!isOver);
  }
  async function write() {
    while (!isOver) {
      const batch = [...said(`turn ${written.length}`), { type: "tag" }];
      await run.append(CHAT, batch);
      written.push(...batch);
    }
  }
  async function kill() {
    for (let round = 0; round < 2; round++) {
      const goal = written.length + 10;
      await (await leader()).without("SIGKILL", () => until(() => written.length > goal));
    }
  }
  const tasks = [check(), write(), kill().finally(() => isOver = true)];
  await Promise.all(tasks).finally(() => Promise.allSettled(tasks));
  assert.deepEqual([await run.load(CHAT), await countOf(run), run.signal.aborted], [written, written.length, false]);
});

test("a batch that the SDK retries is stored once, also its entries without a uuid", async () => {
  let isDeaf = true;
  const url = await proxy(urls[0], (...all) => isDeaf && all[0].method === "POST" ? all[1].destroy() : pass(...all));
  const store = storeAt(newPrefix(), {}, new Client(url));
  const batch = () => [...said("a"), { type: "tag" }];
  await assert.rejects(store.append(CHAT, batch()), { name: "Unavailable", outcomeUnknown: true });
  isDeaf = false;
  await store.append(CHAT, batch());
  assert.deepEqual(await store.load(CHAT), batch());
  await store.append(CHAT, batch());
  assert.deepEqual([await store.load(CHAT), await countOf(store)], [[...batch(), { type: "tag" }], 3]);
});

test("a batch over the limits is stored, unless one entry is too large", async () => {
  const store = storeAt(newPrefix());
  const result = (megabytes) => ({ type: "user", result: "x".repeat(megabytes << 20) });
  await assert.rejects(store.append(CHAT, [...said("a"), result(9)]), { message: /max-append-size/ });
  assert.equal(await store.load(CHAT), null);
  const batches = [said(...Array.from({ length: 2100 }, (_, number) => `${number}`)), [result(5), result(4)]];
  for (const batch of batches) await store.append(CHAT, batch);
  assert.deepEqual([await store.load(CHAT), await countOf(store)], [batches.flat(), 2102]);
});

test("names and state are those that the Python store uses", async () => {
  const key = { projectKey: "-my app", sessionId: "it's (1)*!~" };
  const log = client.session("claude/-my%20app/it%27s%20%281%29%2A%21~/");
  const python = { append: [{ id: "a", data: { ...said("a")[0], tokens: 2n ** 64n } }], set: { summary: "{}" } };
  await log.write(python);
  const store = new RaftdSessionStore(client, { foldSessionSummary: fold });
  assert.deepEqual(await store.listSessionSummaries(key.projectKey), []);
  await store.append(key, said("a", "\ud800"));
  await store.append(agent("x", key), said("b"));
  assert.deepEqual(await store.load(key), [{ ...said("a")[0], tokens: 2 ** 64 }, ...said("\ud800")]);
  assert.deepEqual((await log.info()).state, { summary_ts: '{"count":2,"last":"\\ud800"}' });
  assert.deepEqual(await take(client.sessions("claude/")), [log.name, `${log.name}subagents%2Fx`]);
  const plain = new RaftdSessionStore(client);
  await plain.append(key, said("c"));
  assert.deepEqual([plain.listSessionSummaries, (await log.info()).state], [undefined, {}]);
});

const entry = (type, uuid, parentUuid, content = uuid) => ({
  type,
  uuid,
  parentUuid,
  timestamp: new Date().toISOString(),
  message: { content },
});
const turn = (history, name) => [
  entry("user", `ask ${name}`, history?.findLast(({ uuid }) => uuid).uuid ?? null),
  entry("assistant", `answer ${name}`, `ask ${name}`),
];

for (const stores of ["two stores", "one store", "one store with a reader"]) {
  for (const isFirstTurn of [false, true]) {
    test(`the later of two ${isFirstTurn ? "first" : "resumed"} runs on ${stores} is rejected`, async () => {
      const prefix = newPrefix();
      const winner = storeAt(prefix);
      const loser = stores === "two stores" ? storeAt(prefix) : winner;
      const before = isFirstTurn ? [] : turn(null, "first");
      await winner.append(CHAT, before);
      const [won, lost] = [turn(await winner.load(CHAT), "winner"), turn(await loser.load(CHAT), "loser")];
      await winner.append(CHAT, won);
      await until(() => Date.now() > Date.parse(lost[0].timestamp));
      if (stores.endsWith("reader")) await loser.load(CHAT);
      for (const batch of [[lost[0]], [lost[0]], [lost[1]], [{ type: "last-prompt", leafUuid: lost[1].uuid }]]) {
        await assert.rejects(loser.append(CHAT, batch), { name: "Conflict", message: /another run/ });
      }
      const again = turn(await loser.load(CHAT), "loser");
      for (const each of again) await loser.append(CHAT, [each]);
      assert.deepEqual(await winner.load(CHAT), [...before, ...won, ...again]);
    });
  }
}

test("a title, parallel calls and a return to an earlier message are no conflict", async () => {
  const prefix = newPrefix();
  const store = storeAt(prefix);
  const first = turn(null, "first");
  await store.append(CHAT, first);
  await storeAt(prefix).append(CHAT, [{ type: "custom-title" }]);
  const result = (call) => entry("user", `result ${call}`, call, [{ type: "tool_result" }]);
  const calls = [turn(first, "calls")[0], entry("assistant", "a", "ask calls"), entry("assistant", "b", "a")];
  await store.append(CHAT, calls);
  await store.load(CHAT);
  for (const call of ["b", "a"]) await store.append(CHAT, [result(call)]);
  await store.load(CHAT);
  await store.append(CHAT, turn(first, "edited"));
  assert.equal((await store.load(CHAT)).length, 10);
});

test("a second run waits for the first, and sees all that it wrote", async () => {
  const store = storeAt(newPrefix());
  await Promise.all(["a", "b", "c"].map(async (name) => {
    const run = await store.exclusive(CHAT);
    await assert.rejects(store.exclusive(CHAT, { wait: 0 }), { name: "LeaseHeld" });
    const before = (await run.load(CHAT))?.length ?? 0;
    await run.append(CHAT, [{ type: name, place: before }]);
    // The SDK need not have awaited its last append.
    await Promise.all([run.append(CHAT, [{ type: name, place: before + 1 }]), run.release()]);
    assert.equal(run.signal.aborted, false);
    await assert.rejects(run.append(CHAT, said("late")), { name: "LeaseLost" });
  }));
  assert.deepEqual((await store.load(CHAT)).map(({ place }) => place), [0, 1, 2, 3, 4, 5]);
});

test("a run that has lost its lease cannot write, and is aborted", async () => {
  const store = storeAt(newPrefix());
  const revoke = ({ lease: { name, token } }) =>
    fetch(`${urls[0]}/v1/leases/${encodeURIComponent(name)}?token=${token}`, { method: "DELETE" });
  const stalled = await store.exclusive(CHAT, { leaseTtl: 600 });
  await stalled.append(CHAT, said("a"));
  await revoke(stalled);
  await assert.rejects(stalled.append(agent("x"), said("b")), { name: "LeaseLost" });
  await assert.rejects(stalled.delete(CHAT), { name: "LeaseLost" });
  assert.equal(stalled.abortController.signal.reason.name, "LeaseLost");
  assert.deepEqual([await store.load(CHAT), await store.listSubkeys(CHAT)], [said("a"), []]);
  const idle = await store.exclusive(CHAT, { leaseTtl: 9 });
  await Promise.all([once(idle.abortController.signal, "abort"), revoke(idle)]);
});

test("holding renews the TTL, also of subagents, and an expired transcript takes no write", async (t) => {
  const prefix = newPrefix();
  const store = storeAt(prefix, { ttl: 10 });
  const unheld = { ...CHAT, sessionId: "unheld" };
  const run = await store.exclusive(CHAT);
  t.after(() => run.release());
  for (const key of [CHAT, agent("x")]) await run.append(key, said("a"));
  const feed = await client.feed({ sessions: prefix }).start();
  await store.append(unheld, said("a"));
  for await (const { expired } of feed) if (expired) break;
  assert.deepEqual([await run.load(CHAT), await run.load(agent("x"))], [said("a"), said("a")]);
  await assert.rejects(store.append(unheld, said("b")), { name: "NotFound" });
  assert.equal(await store.load(unheld), null);
});

test("a transcript that was deleted or replaced since it was loaded aborts the run", async () => {
  for (const replacement of [[], said("other")]) {
    const store = storeAt(newPrefix());
    await store.append(CHAT, said("a"));
    const run = await store.exclusive(CHAT);
    await run.load(CHAT);
    await store.delete(CHAT);
    await store.append(CHAT, replacement);
    await assert.rejects(run.append(CHAT, said("b")), { name: "NotFound" }).finally(() => run.release());
    assert.deepEqual([run.signal.reason.name, await store.load(CHAT) ?? []], ["NotFound", replacement]);
  }
});

test("a vanished conversation gets no new subagent", async () => {
  const prefix = newPrefix();
  const store = storeAt(prefix);
  await store.append(CHAT, said("a"));
  await storeAt(prefix).user(CHAT.projectKey).delete();
  await assert.rejects(store.append(agent("x"), said("b")), { name: "NotFound" });
  assert.deepEqual(await store.listSubkeys(CHAT), []);
});

test("releaseOn aborts a run and lets the next one begin", async () => {
  const [store, request] = [storeAt(newPrefix()), new AbortController()];
  const run = await store.exclusive(CHAT, { leaseTtl: 600, releaseOn: request.signal });
  request.abort();
  assert.ok(run.abortController.signal.aborted);
  await (await store.exclusive(CHAT, { wait: 50 })).release();
});

test("a turn takes three requests, and loads only what is new", async () => {
  const sizes = [];
  const url = await proxy(urls[0], (request, response, answer) => {
    sizes.push(Number(answer.headers["content-length"]));
    pass(request, response, answer);
  });
  const prefix = newPrefix();
  const counted = new Client(url, { timeout: 50 });
  const written = [{ type: "user", text: "x".repeat(100_000) }, { type: "assistant" }];
  await storeAt(prefix).append(CHAT, written);
  for (const turn of [1, 2]) {
    sizes.length = 0;
    const store = storeAt(prefix, {}, counted);
    const loaded = await store.load(CHAT);
    assert.deepEqual(loaded, written);
    loaded[0].text = "modified by the caller";
    for (const type of ["user", "assistant"]) {
      written.push({ type, turn });
      await store.append(CHAT, written.slice(-1));
    }
  }
  assert.equal(sizes.length, 3);
  assert.ok(sizes.reduce((sum, size) => sum + size) < 2000);
});

test("a load sees what others have done since the last one", async () => {
  const entries = [{ type: "user", text: "x".repeat(20_000) }, { type: "assistant" }];
  const changes = [
    (log) => log.write({ append: [{ type: "new" }] }),
    (log) => log.trim(1),
    (log) => log.replace([{ type: "other" }, entries[1]]),
    (log) => log.delete(),
  ];
  for (const change of changes) {
    const prefix = newPrefix();
    const store = storeAt(prefix);
    await store.append(CHAT, entries);
    await store.load(CHAT);
    const log = client.session((await take(client.sessions(prefix)))[0]);
    await change(log);
    assert.deepEqual(await store.load(CHAT) ?? [], (await log.read()).entries.map(({ data }) => data));
  }
});
