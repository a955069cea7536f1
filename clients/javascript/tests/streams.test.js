// Live streams: the batching writer and its followers.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Client } from "raftd";
import { inOrder, pass, proxy, startCluster, take, until } from "./cluster.js";
import { dataOf, intercepting, range, reading, stored } from "./streams.js";

const { nodes, urls } = await startCluster("--max-append-size=1MiB");
const PATIENT = { timeout: 30 };
const client = new Client(...urls, PATIENT);
const through = async (handle) => new Client(await intercepting(urls[0], handle), PATIENT);
const write = (log, body, options) => log.writer(body, { leaseTtl: 600, ...options });
const send = (reply, ...tokens) => Promise.all([...tokens.map((token) => reply.write(token)), reply.flush()]);
const append = (log, ...tokens) => log.write({ append: tokens.map((data) => ({ data })) });

function crash(log, ...tokens) {
  const body = async (reply) => {
    for (const token of tokens) await reply.write(token);
    throw new Error("the model failed");
  };
  return assert.rejects(write(log, body), /the model failed/);
}

test("the first token is sent at once, later ones in batches, and only bind and close have a key", async () => {
  const writes = [];
  const log = (await through(({ json, headers, send }) => {
    writes.push([json.append?.length, "idempotency-key" in headers]);
    return send();
  })).session("batches");
  const tokens = ["ü\n\n\u2028", "\ud83d", null, { seed: 2n ** 60n }, ...range(1500)];
  const follower = client.session(log.name).follow({ wait: Infinity });
  const reader = reading(follower);
  const result = await write(log, async (reply) => {
    await reply.write(tokens[0]);
    await until(() => reader.seen.length === 1);
    assert.deepEqual((await log.info()).writer, { token: reply.lease.token, lost: false });
    for (const token of tokens.slice(1)) await reply.write(token);
    await reply.close("end_turn");
    await assert.rejects(reply.write("late"), { name: "LogClosed" });
    return reply.nextIndex;
  }, { interval: 3600 });
  assert.deepEqual([await reader.end, reader.seen, result], ["complete", tokens, tokens.length]);
  assert.deepEqual(writes, [[undefined, true], [1, false], [1000, false], [503, true]]);
  assert.deepEqual(follower.closed, { reason: "end_turn", stopped: false });
  assert.deepEqual([await client.holder(log.name), (await log.info()).ttl], [null, 3600]);
  await assert.rejects(write(log, assert.fail, { takeOver: true }), { name: "LogClosed" });
});

const FAULTS = {
  "a lost response": async (first) => void (await first()).resume(),
  "a first attempt that arrives just before the retry": (first) => async (retry) => ((await first()).resume(), retry()),
  "a first attempt that arrives after the retry": (first) => async (retry) => {
    const answer = await retry();
    (await first()).resume();
    return answer;
  },
};
test("every write happens once despite each fault, also if someone changes the state meanwhile", async () => {
  async function attempt(name, changesState) {
    const log = client.session(`${name}/${changesState}`);
    const seen = new Set();
    let onRetry;
    const faulty = await through(async ({ json, send }) => {
      if (seen.has(JSON.stringify(json))) return onRetry?.(send) ?? send();
      seen.add(JSON.stringify(json));
      onRetry = await FAULTS[name](send);
      if (changesState) await log.write({ set: { writes: seen.size } });
    });
    await write(faulty.session(log.name), async (reply) => {
      await send(reply, 0, 1, "draft");
      await reply.truncate(2);
      await reply.write(reply.nextIndex);
    }, { interval: 3600 });
    assert.deepEqual(dataOf(await take(log.follow())), [0, 1, 2], log.name);
  }
  await Promise.all(Object.keys(FAULTS).flatMap((name) => [attempt(name, false), attempt(name, true)]));
});

test("a writer neither creates a deleted log again nor writes to its replacement", async () => {
  for (const [name, others] of [["NotFound", []], ["LogReset", ["a", "b"]]]) {
    const log = client.session(`deleted/${name}`);
    const body = async (reply) => {
      await send(reply, 0);
      await log.delete();
      if (others.length > 0) await append(log, ...others);
      await assert.rejects(send(reply, 1), { name });
    };
    await assert.rejects(write(log, body), { name });
    assert.deepEqual([await stored(log), Boolean(await log.info())], [others, others.length > 0]);
  }
});

test("an exception leaves the log incomplete, and a successor finishes it", async () => {
  const log = client.session("takeover");
  await crash(log, 0, 1, 2);
  const patient = reading(log.follow({ wait: Infinity }));
  for (const wait of [0, 0.1]) {
    const reader = reading(log.follow({ wait }));
    assert.deepEqual([await reader.end, reader.seen], ["WriterLost", [0, 1, 2]]);
  }
  await assert.rejects(write(log, assert.fail), { name: "LogHasWriter" });
  await assert.rejects(append(log, "other"), { name: "LogHasWriter" });
  await write(log, async (reply) => {
    await assert.rejects(write(log, assert.fail, { takeOver: true }), { name: "LeaseHeld" });
    await reply.write(reply.nextIndex);
  }, { takeOver: true });
  assert.deepEqual([await patient.end, patient.seen], ["complete", range(4)]);
});

test("a writer can require the log", async () => {
  const log = client.session("required");
  await assert.rejects(write(log, assert.fail, { ifExists: true }), { name: "NotFound" });
  assert.deepEqual([await log.info(), await client.holder(log.name)], [null, null]);
  await log.write({ ttl: 600 });
  await write(log, (reply) => reply.write("a"), { ifExists: true });
  assert.deepEqual(await stored(log), ["a"]);
});

test("a writer that resumes after a takeover is fenced", async () => {
  const log = client.session("fenced");
  const body = async (old) => {
    await fetch(`${urls[0]}/v1/leases/fenced?token=${old.lease.token}`, { method: "DELETE" });
    await write(log, async (reply) => {
      await assert.rejects(send(old, "old"), { name: "LeaseLost" });
      await reply.write("new");
    }, { takeOver: true });
  };
  await assert.rejects(write(log, body), { name: "LeaseLost" });
  assert.deepEqual(await stored(log), ["new"]);
});

test("an abort releases the lease while the body runs, and never closes the log", async () => {
  const log = client.session("aborted");
  const stop = new AbortController();
  const body = async (reply) => {
    await send(reply, 0);
    stop.abort("gone");
    await until(async () => (await log.info()).writer.lost);
  };
  await assert.rejects(write(log, body, { signal: stop.signal }), { name: "AbortError", cause: "gone" });
  assert.equal(await reading(log.follow()).end, "WriterLost");
});

test("a Stop reaches followers and the writer, whose lease still fences other writes", async () => {
  const log = client.session("stopped");
  const stopped = { name: "Stopped", reason: "zu spät" };
  assert.deepEqual([await log.stop(), await log.close(), await log.info()], [false, false, null]);
  const body = async (reply) => {
    await send(reply, 0);
    const reader = reading(log.follow());
    assert.ok(await log.stop(stopped.reason));
    assert.deepEqual([await reader.end, reader.error.reason, reader.seen], ["Stopped", stopped.reason, [0]]);
    await Promise.all([once(reply.signal, "abort"), reply.write(1)]);
    await assert.rejects(reply.write(2), stopped);
    await client.put("partial", "0", { lease: reply.lease });
  };
  await assert.rejects(write(log, body), stopped);
  await assert.rejects(write(log, assert.fail), stopped);
  assert.equal(await client.holder(log.name), null);
  const last = client.session("stopped before the close");
  await assert.rejects(write(last, () => last.close()), { name: "Stopped", reason: null });
});

test("an idle writer renews the log, and notices a Stop", async () => {
  let renewals = 0;
  const log = (await through(({ json, send }) => {
    if (Object.keys(json).join() === "writer") renewals++;
    // The real TTL is longer than the writer believes, so that the log survives a stall.
    return send(JSON.stringify(json).replace('"ttl":1.1', '"ttl":600'));
  })).session("idle");
  const body = async (reply) => {
    const { revision } = await log.info();
    await until(() => renewals > 1);
    assert.equal((await log.info()).revision, revision);
    await log.stop();
    await until(() => reply.signal.aborted);
  };
  await assert.rejects(write(log, body, { ttl: 1.1 }), { name: "Stopped" });
});

test("write waits at 1 MiB of backlog, and a batch beyond the cluster's limit is split", async () => {
  let accepted = 0;
  let acceptedAtFirstBatch;
  const log = (await through(({ json, send }) => {
    if (json.append) acceptedAtFirstBatch ??= accepted;
    return send();
  })).session("backlog");
  await write(log, async (reply) => {
    for (; accepted < 12; accepted++) await reply.write("ü".repeat(100_000));
  });
  assert.deepEqual([acceptedAtFirstBatch, (await log.info()).nextIndex], [10, 12]);
});

test("a follower starts after an offset, an index, a read or now", async () => {
  const log = client.session("positions");
  const absent = await log.read();
  await append(log, ...range(20));
  const before = await log.read();
  const follower = log.follow();
  const { offset, ...entry } = (await take(follower, 17)).at(-1);
  assert.deepEqual(entry, before.entries[16]);
  await log.appendMessage(20, { close: true });
  for (const [after, first] of [[absent, 0], [0, 1], [offset, 17], [before, 20], ["now", 21]]) {
    assert.deepEqual(dataOf(await take(log.follow({ after }))), range(21).slice(first));
  }
  assert.deepEqual(dataOf(await take(follower)), [17, 18, 19, 20]);
  assert.throws(() => log.follow({ after: {} }), TypeError);
});

test("a follower reports a trim, a truncation and a deletion, however long it may wait", async () => {
  const log = client.session("changing");
  await assert.rejects(take(log.follow({ wait: 0.1 })), { name: "NotFound" });
  await append(log, ...range(5));
  await log.trim(2);
  await assert.rejects(take(log.follow({ after: 0 })), { name: "LogTrimmed", firstIndex: 2 });
  const rewrite = () => log.write({ truncate: 4, append: [{ data: "other" }] });
  for (const [name, change] of [["LogReset", rewrite], ["NotFound", () => log.delete()]]) {
    const after = await log.read();
    const reader = reading(log.follow({ wait: Infinity }));
    await until(() => reader.seen.length === 3);
    await change();
    assert.equal(await reader.end, name);
    await assert.rejects(take(log.follow({ after, wait: Infinity })), { name });
  }
});

test("a wait outlasts that of the node", async () => {
  let requests = 0;
  const impatient = await proxy(urls[0], pass, (path) => (requests++, path.replace(/&wait=.*/, "")));
  const log = client.session("awaited");
  const reader = reading(new Client(impatient, PATIENT).session(log.name).follow({ after: "now", wait: 600 }));
  await until(() => requests > 2);
  await crash(log, 0);
  requests = 0;
  await until(() => requests > 2);
  await write(log, (reply) => reply.write(1), { takeOver: true });
  assert.deepEqual([await reader.end, reader.seen], ["complete", [0, 1]]);
});

test("a stream that ends cleanly within or between events is resumed", async () => {
  const log = client.session("cut");
  await write(log, (reply) => send(reply, "first", "second"));
  const cuts = [/"second.*/s, /(?<="second.*\n)id[^]*/, /(?<="second.*)event: control.*/s];
  const cutting = await proxy(urls[0], async (_, response, answer) => {
    const text = (await take(answer)).join("");
    response.writeHead(200, answer.headers).end(text.replace(cuts.shift() ?? "", ""));
  });
  const follower = new Client(cutting, PATIENT).session(log.name).follow();
  assert.deepEqual([dataOf(await take(follower)), cuts, follower.closed.stopped], [["first", "second"], [], false]);
});

test("followers leave the pool to other calls, and a break or an abort frees the connection", async () => {
  let open = 0;
  const counting = await proxy(urls[0], (request, response, answer) => {
    open++;
    pass(request, response.on("close", () => open--), answer);
  });
  const log = new Client(counting, PATIENT).session("connections");
  await append(log, 0);
  await take(log.follow(), 1);
  await until(() => open === 0);
  const stop = new AbortController();
  const readers = range(70).map(() => reading(log.follow({ signal: stop.signal })));
  await log.follow({ signal: stop.signal })[Symbol.asyncIterator]().next();
  await append(log, 1);
  await until(() => readers.every(({ seen }) => seen.length === 2));
  stop.abort();
  for (const { end } of readers) assert.equal(await end, "AbortError");
  await until(() => open === 0);
});

test("a feed of one session continues from a read", async () => {
  const log = client.session("chat-1");
  await append(log, "old");
  const { storeRevision } = await log.read();
  await append(client.session("chat-10"), "other");
  await append(log, "new");
  const [{ entry }] = await take(client.feed({ session: log.name, fromRevision: storeRevision + 1 }), 1);
  assert.equal(entry.data, "new");
});

test("every token arrives once when the leader, which serves both sides, is killed", async () => {
  const status = await (await fetch(`${urls[0]}/raft/status`)).json();
  const leader = nodes[status.leader_id?.slice(1) ?? 0];
  const log = inOrder(leader.url, ...urls.filter((url) => url !== leader.url), PATIENT).session("failover");
  const reader = reading(log.follow({ wait: Infinity }));
  const count = await write(log, async (reply) => {
    const writeUntil = (goal) => until(() => reply.write(reply.nextIndex).then(() => reader.seen.length > goal));
    await writeUntil(3);
    await leader.without("SIGKILL", () => writeUntil(reply.nextIndex + 3));
    return reply.nextIndex;
  });
  assert.deepEqual([await reader.end, reader.seen], ["complete", range(count)]);
});
