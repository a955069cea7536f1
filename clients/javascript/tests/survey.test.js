// A client measures its nodes in the background, and prefers a near one.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { execPath } from "node:process";
import { test } from "node:test";
import { ClusterNode, nodesOf } from "../src/core/nodes.js";
import { rank, Surveyor } from "../src/core/survey.js";
import { inOrder, serve, until } from "./cluster.js";

const URLS = ["http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3"];
const byUrl = (...roundTrips) => new Map(URLS.map((url, number) => [url, roundTrips[number]]));
const inUse = (nodes) => nodes.reduce((best, other) => other.readyAt < best.readyAt ? other : best);

/** A mock node. `probed(response)` answers its probes. */
async function newSite(probed) {
  const site = { probes: [], calls: 0 };
  site.url = await serve((request, response) => {
    if (request.url === "/readyz") return probed(response, site.probes.push(request));
    site.calls++;
    response.end('{"revision":1}');
  });
  return site;
}

/** Probes get all the time that they need. */
function withoutTimeouts(t) {
  t.mock.method(AbortSignal, "timeout", () => new AbortController().signal);
  const timer = setInterval(() => {}, 1000);
  t.after(() => clearInterval(timer));
}

test("clients spread over the nodes within 5 ms of the nearest", () => {
  const chosen = Array.from({ length: 200 }, () => {
    const nodes = nodesOf(URLS, false);
    rank(nodes, byUrl(30, 34, 36), 0);
    return inUse(nodes).url;
  });
  assert.deepEqual(new Set(chosen), new Set(URLS.slice(0, 2)));
});

test("failover goes by distance, and ends at a node that was not ready", () => {
  const nodes = nodesOf(URLS, false);
  rank(nodes, byUrl(Infinity, 80, 1), 0);
  assert.deepEqual(nodes.map(({ url }) => url), [...URLS].reverse());
});

test("a client stays with its node among equal ones", () => {
  for (const roundTrip of [1, Infinity]) {
    const nodes = nodesOf(URLS, false);
    nodes[0].failed();
    const current = inUse(nodes);
    rank(nodes, byUrl(roundTrip, roundTrip, roundTrip), Infinity);
    assert.equal(inUse(nodes), current);
  }
});

test("a client returns to a near node that is ready after its pause", () => {
  const nodes = URLS.map((url) => new ClusterNode(url, false));
  nodes[0].readyAt = 10;
  for (const [time, roundTrip, expected] of [[5, 1, 1], [60, Infinity, 1], [120, 1, 0]]) {
    rank(nodes, byUrl(roundTrip, 40, 80), time);
    assert.equal(inUse(nodes).url, URLS[expected]);
  }
});

test("surveys are a minute apart, and skip a new client, a single address and a wrong one", async (t) => {
  withoutTimeouts(t);
  const [right, wrong] = await Promise.all([0, 1].map(() => newSite((response) => response.end())));
  const nodes = [wrong, right].map(({ url }) => new ClusterNode(url, false));
  nodes[0].wasWrong("a cluster port");
  const single = new Surveyor(nodesOf([right.url, right.url], false));
  const surveyor = new Surveyor(nodes);
  for (const [time, probes] of [[0, 0], [999, 0], [1000, 3], [60_999, 3], [61_000, 6]]) {
    await Promise.all([single.startIfDue(time), surveyor.startIfDue(time)]);
    assert.deepEqual([right.probes.length, wrong.probes.length], [probes, 0]);
  }
});

test("calls move to the nearest node that is ready, and do not wait for the probes", async (t) => {
  withoutTimeouts(t);
  const real = performance.now.bind(performance);
  let skipped = 0;
  t.mock.method(performance, "now", () => real() + skipped);
  // Each probe of the far node takes 15 s on the mocked clock.
  const held = [];
  const far = await newSite((response) => held.push(response));
  const unready = await newSite((response) => response.writeHead(503).end());
  const near = await newSite((response) => response.end());
  const client = inOrder(far.url, unready.url, URLS[0], near.url, { token: "secret", timeout: 50 });
  await client.put("key", "");
  skipped += 1000;
  await client.put("key", "");
  await until(() => near.probes.length === 3);
  for (let probe = 0; probe < 3; probe++) {
    await until(() => held.length > 0);
    skipped += 15_000;
    held.pop().end();
  }
  await until(() => client.put("key", "").then(() => near.calls > 0));
  assert.equal(unready.calls, 0);
  assert.ok(near.probes.every(({ headers }) => !headers.authorization));
});

test("a probe without a response does not keep a program alive", async () => {
  const silent = await Promise.all([0, 1].map(() => newSite(() => {})));
  const program = `
    import { Client } from ${JSON.stringify(new URL("../src/index.js", import.meta.url))};
    AbortSignal.timeout = () => new AbortController().signal;
    const client = new Client(...${JSON.stringify(silent.map(({ url }) => url))});
    process.stdin.resume();
    while (!process.stdin.readableEnded) await client.put("key", "").then(() => new Promise((go) => setTimeout(go, 50)));`;
  const child = spawn(execPath, ["--input-type=module", "-e", program], { stdio: ["pipe", "inherit", "inherit"] });
  try {
    await until(() => silent.every(({ probes }) => probes.length > 0));
    child.stdin.end();
    await until(() => child.exitCode === 0);
  } finally {
    child.kill();
  }
});
