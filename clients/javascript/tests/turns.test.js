// The requests of a held conversation, and when it renews its TTL.

import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { Client } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { CHAT, said } from "./claude-contracts.js";
import { pass, proxy, startCluster, until } from "./cluster.js";

const DAY = 86400;
const { urls } = await startCluster();
const { leader_id } = await (await fetch(`${urls[0]}/v1/cluster`)).json();
// The leader's local state never lags by itself.
const url = urls[Number(leader_id.slice(1))];
const other = new Client(url, { timeout: 50 });
let scenes = 0;

function kindOf({ method, url, headers }) {
  if (url.startsWith("/v1/leases")) return { PUT: "acquire", DELETE: "release" }[method];
  if (!url.startsWith("/v1/sessions")) return undefined;
  if (method === "GET") return url.includes("consistency=stale") ? "stale" : "read";
  return headers["content-length"] === "2" ? "renew" : "write";
}

/** A client behind a proxy that plays a node whose local state can lag. */
async function newScene() {
  const prefix = `turn-${scenes++}/`;
  const frozen = new Map();
  let laggingReads = 0;
  const address = await proxy(url, async (request, response, answer) => {
    const kind = kindOf(request);
    if (kind) scene.requests.push(kind);
    if (kind === "renew" && scene.onRenew) return scene.onRenew(response);
    if (kind !== "stale") return pass(request, response, answer);
    const present = { revision: answer.headers["raftd-revision"], body: await text(answer) };
    if (!frozen.has(request.url)) frozen.set(request.url, present);
    const { revision, body } = scene.rewrite(laggingReads-- > 0 ? frozen.get(request.url) : present);
    const { "content-length": _length, "raftd-revision": _revision, ...headers } = answer.headers;
    response.writeHead(answer.statusCode, { ...headers, ...revision && { "raftd-revision": revision } }).end(body);
  });
  const client = new Client(address, { timeout: 50 });
  const name = `${prefix}${CHAT.projectKey}/${CHAT.sessionId}/`;
  const scene = {
    client,
    name,
    foreign: other.session(name),
    requests: [],
    rewrite: (state) => state,
    /** So many stale reads get the present state. It must have seen their paths before. */
    async freeze(reads = Infinity) {
      for (const path of frozen.keys()) {
        const response = await fetch(url + path);
        frozen.set(path, { revision: response.headers.get("raftd-revision"), body: await response.text() });
      }
      laggingReads = reads;
    },
    hold: (options) =>
      new RaftdSessionStore(client, { prefix, ttl: DAY }).exclusive(CHAT, { leaseTtl: 600, ...options }),
    async holding(body) {
      const run = await scene.hold();
      return await body(run).finally(() => run.release());
    },
    turn: (...batches) =>
      scene.holding(async (run) => {
        const loaded = await run.load(CHAT);
        for (const batch of batches) await run.append(CHAT, batch);
        return loaded;
      }),
  };
  return scene;
}

const NEW = [{ type: "new" }];
const LARGE = "x".repeat(20_000);

test("a turn takes four commits and a linearizable load", async () => {
  const scene = await newScene();
  // The log is absent, then read whole, then cached.
  for (let turn = 0; turn < 3; turn++) {
    await scene.turn([{ type: LARGE }], said(`output ${turn}`));
    assert.deepEqual(scene.requests.splice(0), ["acquire", "stale", "read", "write", "write", "release"]);
  }
});

test("a state before the grant is rejected", async () => {
  for (const type of ["small", LARGE]) {
    for (const [reads, expected] of [[1, "stale stale read"], [Infinity, "stale stale read read"]]) {
      const scene = await newScene();
      await scene.foreign.write({ append: [{ type }] });
      await scene.turn();
      await scene.turn();
      await scene.freeze(reads);
      await scene.foreign.write({ append: NEW });
      scene.requests.length = 0;
      assert.deepEqual(await scene.turn(), [{ type }, ...NEW]);
      assert.equal(scene.requests.join(" "), `acquire ${expected} release`);
    }
  }
});

const CHANGES = {
  "its own write": ({ client, name }) => client.session(name).write({ append: NEW }),
  "a foreign write": ({ foreign }) => foreign.write({ append: NEW }),
};

for (const [what, change] of Object.entries(CHANGES)) {
  test(`the first load has ${what}`, async () => {
    const scene = await newScene();
    await scene.turn();
    await scene.holding(async (run) => {
      await scene.freeze();
      await change(scene);
      assert.deepEqual(await run.load(CHAT), NEW);
    });
  });
}

test("a second load, and one after the run, are linearizable", async () => {
  const scene = await newScene();
  await scene.holding(async (run) => {
    await run.load(CHAT);
    await scene.freeze();
    await scene.foreign.write({ append: NEW });
    assert.deepEqual(await run.load(CHAT), NEW);
  });
  const run = await scene.hold();
  await run.release();
  await scene.freeze();
  await scene.foreign.write({ append: NEW });
  assert.deepEqual(await run.load(CHAT), [...NEW, ...NEW]);
});

test("a response without a revision is rejected", async () => {
  const scene = await newScene();
  scene.rewrite = ({ body }) => ({ body });
  await scene.turn();
  assert.equal(scene.requests.filter((kind) => kind === "read").length, 2);
});

for (const expiresIn of [0, 60, 150]) {
  test(`an idle conversation that expires in ${expiresIn} s is renewed in time`, async (t) => {
    const scene = await newScene();
    const renewals = () => scene.requests.filter((kind) => kind === "renew").length;
    await scene.foreign.write({ ttl: DAY });
    scene.rewrite = ({ revision, body }) => ({
      revision,
      body: body.replace(/"expires_in":[\d.]+/, `"expires_in":${expiresIn}`),
    });
    const { mock } = t.mock.method(globalThis, "setTimeout");
    await scene.holding(async () => {
      // The last timer is the one for the next renewal.
      const [wake, milliseconds] = mock.calls.at(-1).arguments;
      const before = renewals();
      assert.equal(before, expiresIn <= 60 ? 1 : 0);
      // The cluster's clock may lag by 30 s, and jump by 60 s.
      assert.ok(milliseconds > 0 && milliseconds <= 1000 * (before ? DAY : expiresIn - 90) / 2);
      wake();
      await until(() => renewals() > before);
    });
  });
}

for (const [ttl, expected] of [[DAY, "stale read renew"], [100, "stale renew read"], [null, "stale read"]]) {
  test(`a hold that only reads restarts a TTL of ${ttl} once`, async () => {
    const scene = await newScene();
    await scene.foreign.write({ append: NEW, ttl });
    const run = await scene.hold();
    await run.load(CHAT);
    await run.append(CHAT, []);
    await Promise.all([run.release(), run.release()]);
    assert.equal(scene.requests.join(" "), `acquire ${expected} release`);
  });
}

test("a hold renews the logs that it has not written", async () => {
  const scene = await newScene();
  for (const subpath of ["", "idle"]) await other.session(scene.name + subpath).write({ append: NEW, ttl: DAY });
  await scene.turn(said("input"));
  assert.equal(scene.requests.join(" "), "acquire stale read write renew release");
});

test("a failed append does not count as a renewal", async () => {
  const scene = await newScene();
  await scene.foreign.write({ append: NEW, ttl: DAY });
  const circular = { type: "circular" };
  circular.self = circular;
  await assert.rejects(scene.turn([circular]));
  assert.deepEqual(scene.requests.slice(-2), ["renew", "release"]);
});

test("a hold that ends by releaseOn restarts the TTL", async () => {
  const scene = await newScene();
  await scene.foreign.write({ ttl: DAY });
  const request = new AbortController();
  const run = await scene.hold({ releaseOn: request.signal });
  request.abort();
  await until(() => scene.requests.includes("renew"));
  await run.release();
  assert.deepEqual(scene.requests.sort(), ["acquire", "release", "renew", "stale"]);
});

test("a failed last renewal is only a warning", async (t) => {
  const scene = await newScene();
  await scene.foreign.write({ ttl: DAY });
  scene.onRenew = (response) =>
    response.writeHead(403, { "content-type": "application/json" }).end('{"error":"No.","code":"forbidden"}');
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  const failure = new Error("of the body");
  await assert.rejects(scene.holding(() => Promise.reject(failure)), failure);
  assert.deepEqual(scene.requests.slice(-2), ["renew", "release"]);
  assert.match(mock.calls.at(-1).arguments[0], /could not restart the TTL/);
});
