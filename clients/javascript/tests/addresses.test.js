// Only raftd's own response about the very thing that was asked for means "absent" or "done".

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { Client, NotFound } from "raftd";
import { inOrder, listen, pass, proxy, startCluster, take } from "./cluster.js";

const { nodes, urls } = await startCluster();
const client = new Client(...urls);
const JSON_TYPE = { "Content-Type": "application/json" };
const warnings = [];
process.removeAllListeners("warning").on("warning", ({ message }) => warnings.push(message));

await client.put("there", "value");
await client.session("there").append("code", "there");
await client.heap("there").write("contents");
await client.heap("there").replaceTags({ a: "b" });
await client.heap("only tags").replaceTags({ a: "c" });
await fetch(`${urls[0]}/v1/leases/there`, { method: "PUT", headers: JSON_TYPE, body: '{"owner":"o","ttl":600}' });

/** Each returns something truthy on the right cluster. */
const READS = [
  async (client) => (await client.get("there"))?.text === "value",
  (client) => client.session("there").latest(),
  (client) => client.session("there").info(),
  (client) => client.holder("there"),
  async (client) => (await client.heap("there").info())?.size === 8,
  async (client) => (await client.heap("there").read()).length === 8,
  async (client) => (await client.heap("there").tags()).a,
  ...["list", "sessions", "heaps", "holders"].map((list) => async (client) => (await take(client[list]("there")))[0]),
  async (client) => (await take(client.session("there").entries()))[0],
  async (client) => (await take(client.watch("there", { fromRevision: 1 }), 1))[0],
];
const WRITES = [
  (client) => client.put("new", ""),
  (client) => client.delete("new"),
  (client) => client.deletePrefix("new"),
  (client) => client.transaction([], []),
  (client) => client.lease("new"),
  (client) => client.session("new").append("", "h"),
  (client) => client.session("new").fork("newer"),
  (client) => client.session("new").trim(1),
  (client) => client.session("new").delete(),
  (client) => client.heap("new").write("text"),
  (client) => client.heap("new").compose(["there"]),
  (client) => client.heap("new").mergeTags({}),
  (client) => client.heap("new").delete(),
];

const constant = (status, body, headers) => listen((_, response) => response.writeHead(status, headers).end(body));
const FOREIGN = /not the client port of a raftd node/;
const use = (url) => new RegExp(`Use (its client port, )?${url}\\.`);
const WRONG = [
  [`http://${nodes[0].address}`, use(urls[0])],
  [`http://${nodes[0].address}/v1`, use(urls[0])],
  ...["mcp", "v1", "ui/", "v3", "v1/kv/x", "v1/sessions", "other"].map((path) => [`${urls[0]}/${path}`, use(urls[0])]),
  [await constant(404, "Not found"), FOREIGN],
  [await constant(404, '{"error":"no such page","code":"not_found"}', JSON_TYPE), FOREIGN],
  [await constant(200, "<html>", { ETag: '"1"' }), FOREIGN],
  [await constant(200, '{"results":[],"entries":[],"next":null}', JSON_TYPE), FOREIGN],
  [await constant(204), FOREIGN],
  [await constant(409, "Conflict"), FOREIGN],
  [await constant(307, "", { Location: urls[0] }), new RegExp(`redirect to ${urls[0]}`)],
];

/** Like an older node. */
function withoutVersion(paths = []) {
  return proxy(urls[0], (request, response, answer) => {
    paths.push(request.url);
    delete answer.headers["raftd-version"];
    pass(request, response, answer);
  });
}

async function checkAbsence(client) {
  const name = "none/ü +%2F?";
  const heap = client.heap(name);
  const results = await Promise.all([
    client.get(name),
    client.session(name).latest(),
    client.session(name).info(),
    client.holder(name),
    heap.info(),
    client.heap("only tags").info(),
  ]);
  assert.deepEqual(results, Array(6).fill(null));
  await assert.rejects(heap.read(), NotFound);
}

test("every call at a wrong address fails, and names the right one if it can be known", async () => {
  for (const [url, message] of WRONG) {
    // The calls start together, so each is sent before another has found the address to be wrong.
    const wrong = new Client(url);
    await Promise.all([...READS, ...WRITES].map((call) => {
      return assert.rejects(call(wrong), { name: "WrongAddress", message }, `${url}: ${call}`);
    }));
  }
  assert.deepEqual((await take(client.list())).map(({ key }) => key), ["there"]);
});

test("a wrong address among right ones is skipped, with one warning", async () => {
  for (const [url] of WRONG) {
    const mixed = inOrder(url, urls[1], urls[2]);
    const [revision, ...found] = await Promise.all([mixed.put("mixed", url), ...READS.map((read) => read(mixed))]);
    assert.ok(found.every(Boolean), url);
    assert.equal((await client.get("mixed")).revision, revision);
    assert.equal(warnings.splice(0).length, 1, url);
  }
});

test("absence needs no further request", async () => {
  const paths = [];
  await checkAbsence(new Client(await proxy(urls[0], (...all) => paths.push(all[0].url) && pass(...all))));
  assert.equal(paths.length, 7);
});

test("an older node gets one clear error, and its writes are never taken for rejected", async () => {
  const url = await withoutVersion();
  const expected = { name: "WrongAddress", message: /Raftd-Version.*upgrade the servers first/ };
  for (const read of [...READS, checkAbsence]) {
    await assert.rejects(read(new Client(url)), { ...expected, outcomeUnknown: false });
  }
  const older = new Client(url);
  await assert.rejects(older.put("older", "1"), { ...expected, outcomeUnknown: true });
  await assert.rejects(older.put("older", "2"), { ...expected, outcomeUnknown: false });
  assert.equal((await client.get("older")).text, "1");
  const error = '{"error":"no","code":"unavailable"}';
  for (const status of [500, 503, 507]) {
    const failing = new Client(await constant(status, error, JSON_TYPE), { timeout: 3 });
    await assert.rejects(failing.put("older", "3"), { outcomeUnknown: true });
  }
});

test("during a rolling upgrade, a write that an older node has applied happens once", async () => {
  const paths = [];
  const log = inOrder(await withoutVersion(paths), urls[1]).session("rolling");
  assert.deepEqual([await log.appendMessage("a"), await log.appendMessage("b")], [0, 1]);
  assert.deepEqual([paths, warnings.splice(0).length], [["/v1/sessions/rolling", "/v1/txn"], 1]);
});

test("a node may be behind a path, also at a gateway that removes trailing slashes", async () => {
  for (const pattern of [/^\/store/, /^\/store|\/$/g]) {
    const client = new Client(`${await proxy(urls[0], pass, (path) => path.replace(pattern, ""))}/store/`);
    await checkAbsence(client);
    assert.equal((await client.get("there")).text, "value");
  }
});

test("a response about another name, or about an unknown route, is not absence", async () => {
  const decode = (path) => path.replaceAll("%2F", "/");
  const normalizing = new Client(await proxy(urls[0], pass, decode));
  await assert.rejects(normalizing.get("a/../b"), { name: "WrongAddress", message: /about key b/ });
  assert.equal(await normalizing.get("none"), null);
  await assert.rejects(normalizing.session("a/b").latest(), /unknown route/);
  await assert.rejects(normalizing.heap("a/b").info(), /rewrites paths/);
});

test("an address that was wrong is used as soon as it works", async () => {
  let prefix = "/missing";
  const client = new Client(await proxy(urls[0], pass, (path) => prefix + path));
  await assert.rejects(client.get("there"), { name: "WrongAddress" });
  prefix = "";
  assert.equal((await client.get("there")).text, "value");
});

for (
  const [announced, advised] of [
    ["raftd.example:80", "http://raftd.example:80"],
    ["https://raftd.example:443", "https://raftd.example:443"],
    ["[2001:db8::1]:8001", "http://[2001:db8::1]:8001"],
    ["https://[2001:db8::1]:8001", "https://[2001:db8::1]:8001"],
  ]
) {
  test(`a cluster port leads to the advertised address ${announced}`, async () => {
    const url = await listen((request, response) => {
      const [status, document] = request.url === "/raft/status"
        ? [200, { node_id: "a", client_addrs: { a: announced } }]
        : [404, { error: "there is nothing at this path", code: "unknown_route", port: "cluster" }];
      response.writeHead(status, JSON_TYPE).end(JSON.stringify(document));
    });
    await assert.rejects(new Client(url).get("there"), ({ message }) => message.includes(`client port, ${advised}.`));
  });
}
