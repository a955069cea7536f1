// Only raftd's own response about the very thing that was asked for means "absent" or "done".

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { Client, NotFound } from "raftd";
import { inOrder, pass, proxy, serve, startCluster, take } from "./cluster.js";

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

const constant = (status, body, headers) => serve((_, response) => response.writeHead(status, headers).end(body));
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

/** Like release 0.4, which sends no Raftd-Absent. */
function withoutHeader(paths = [], route = undefined) {
  return proxy(urls[0], (request, response, answer) => {
    paths.push(request.url);
    delete answer.headers["raftd-absent"];
    pass(request, response, answer);
  }, route);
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
      const expected = { name: "WrongAddress", message, outcomeUnknown: false };
      return assert.rejects(call(wrong), expected, `${url}: ${call}`);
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

test("absence needs no further request with Raftd-Absent, and one verification without it", async () => {
  const [current, older] = [[], []];
  const counting = await proxy(urls[0], (...exchange) => current.push(exchange[0].url) && pass(...exchange));
  for (const client of [new Client(counting), new Client(await withoutHeader(older))]) {
    await checkAbsence(client);
    await checkAbsence(client);
  }
  assert.deepEqual([current.length, older.length], [14, 15]);
});

test("a node may be behind a path, also at a gateway that removes trailing slashes", async () => {
  for (const pattern of [/^\/store/, /^\/store|\/$/g]) {
    const client = new Client(`${await withoutHeader([], (path) => path.replace(pattern, ""))}/store/`);
    await checkAbsence(client);
    assert.equal((await client.get("there")).text, "value");
  }
});

test("a response about another name, or about an unknown route, is not absence", async () => {
  const decode = (path) => path.replaceAll("%2F", "/");
  const normalizing = new Client(await proxy(urls[0], pass, decode));
  await assert.rejects(normalizing.get("a/../b"), { name: "WrongAddress", message: /about key b/ });
  const older = new Client(await withoutHeader([], decode));
  assert.equal(await older.get("none"), null);
  await assert.rejects(older.session("a/b").latest(), /unknown route/);
  await assert.rejects(older.heap("a/b").info(), /rewrites paths/);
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
    const url = await serve((request, response) => {
      const [status, document] = request.url === "/raft/status"
        ? [200, { node_id: "a", client_addrs: { a: announced } }]
        : [404, { error: "there is nothing at this path", code: "not_found" }];
      response.writeHead(status, JSON_TYPE).end(JSON.stringify(document));
    });
    await assert.rejects(new Client(url).get("there"), ({ message }) => message.includes(`client port, ${advised}.`));
  });
}
