// Which addresses a client may learn from a list of members. No address here is contacted.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Rules } from "../src/core/members.js";
import { adopt, maySendToken, nextOf, nodesOf } from "../src/core/nodes.js";
import { rank } from "../src/core/survey.js";
import { seeded } from "./random.js";

const DNS = {
  db1: ["10.0.0.1"],
  db2: ["10.0.0.2"],
  db3: ["fd00:0::3"],
  all: ["10.0.0.1", "10.0.0.2"],
  balancer: ["10.0.0.9"],
  self: ["127.0.1.1"],
  nowhere: ["0.0.0.0"],
};
/** The oracle: where each host leads. */
const MACHINES = {
  "10.0.0.1": ["one"],
  db1: ["one"],
  "10.0.0.2": ["two"],
  db2: ["two"],
  all: ["one", "two"],
  "[fd00::3]": ["three"],
  db3: ["three"],
  balancer: ["balancer"],
  unresolved: ["unresolved"],
  "127.0.0.1": ["loopback 4"],
  "[::ffff:7f00:2]": ["loopback mapped"],
  "[::1]": ["loopback 6"],
  localhost: ["loopback 4", "loopback 6"],
  self: ["loopback alias"],
  "0.0.0.0": ["wildcard 4"],
  nowhere: ["wildcard 4"],
  "[::]": ["wildcard 6"],
};

const urlOf = ({ scheme, host, port }) => `${scheme}://${host}:${port}`;
const isA = ({ host }, kind) => MACHINES[host].some((machine) => machine.startsWith(kind));
const leadsTo = (one, other) =>
  one.scheme === other.scheme && one.port === other.port &&
  MACHINES[one.host].some((machine) => MACHINES[other.host].includes(machine));

/** From the first member. */
function listing(addresses, clusterId = "ours") {
  const members = addresses.map((address, number) => ({ node_id: `n${number}`, client_address: address }));
  return { cluster_id: clusterId, node_id: "n0", tag: "tag", index: 1, members };
}

const rules = (given, hasToken) =>
  new Rules([given], (url) => !hasToken || maySendToken(url), (name) => Promise.resolve(DNS[name] ?? []));

test("random lists yield exactly the addresses that the rules allow", async (t) => {
  const pick = seeded(t);
  const draw = () => ({ scheme: pick(["http", "https"]), host: pick(Object.keys(MACHINES)), port: pick([8001, 8002]) });
  let learnedCount = 0;
  for (let round = 0; round < 2000; round++) {
    const members = Array.from({ length: 4 }, draw);
    const source = pick([draw(), members[0], { ...members[0], host: draw().host }]);
    const hasToken = pick([false, true]);
    const document = listing(members.map((each) => urlOf(each).replace("http://", "")));
    const found = await rules(urlOf(source), hasToken).members(document, urlOf(source));
    const context = JSON.stringify({ source, members, hasToken });
    assert.equal(found !== undefined, leadsTo(source, members[0]), context);
    if (!found) continue;
    const isNameOfSeveral = new Set(members.filter((each) => leadsTo(source, each)).map(urlOf)).size > 1;
    const expected = members.filter((each) =>
      urlOf(each) !== urlOf(source) && (isNameOfSeveral || !leadsTo(source, each)) &&
      !isA(each, "wildcard") &&
      (isA(source, "loopback") || !isA(each, "loopback")) &&
      (each.scheme === "https" || source.scheme === "http") &&
      (each.scheme === "https" || !hasToken || ["127.0.0.1", "[::1]", "localhost"].includes(each.host))
    );
    assert.deepEqual(new Set(found.learned), new Set(expected.map(urlOf)), context);
    learnedCount += expected.length;
  }
  assert.ok(learnedCount > 100);
});

test("a malformed address is skipped", async () => {
  const malformed = [
    null,
    7,
    "",
    "db2",
    "db2:0",
    "db2:99999",
    "db2:1/v1",
    "me@db2:1",
    "ftp://db2:1",
    "db2:1\n",
    "[:]:1",
  ];
  const found = await rules("http://db1:1").members(listing(["db1:1", ...malformed, "db3:1"]), "http://db1:1");
  assert.deepEqual(found.learned, ["http://db3:1"]);
});

test("a node without an address yet is not taken for a proxy", async () => {
  await assert.rejects(rules("http://db1:1").members(listing([null, "db2:1"]), "http://db1:1"), /not announced/);
});

test("an address with a path is a proxy", async () => {
  const proxy = "http://db1:1/raftd";
  assert.equal(await rules(proxy).members(listing(["db1:1", "db2:1"]), proxy), undefined);
});

test("a learned address speaks only for the known cluster", async () => {
  const known = { clusterId: "ours", index: 0, learned: ["http://db2:1"], listed: ["http://db1:1"], departed: [] };
  assert.equal(await rules("http://db1:1").members(listing(["db2:1"], "theirs"), "http://db2:1", known), undefined);
  const found = await rules("http://db1:1").members(listing(["db2:1", "db3:1"]), "http://db2:1", known);
  assert.deepEqual([found.learned, found.departed], [["http://db2:1", "http://db3:1"], ["http://db1:1"]]);
});

test("a survey returns to a given node however far it is", () => {
  const nodes = nodesOf(["http://db1:1"], false);
  adopt(nodes, { clusterId: "ours", learned: ["http://db2:1"], departed: ["http://db1:1"] });
  assert.equal(nextOf(nodes).url, "http://db2:1");
  rank(nodes, new Map([["http://db1:1", 100], ["http://db2:1", 1]]), 0);
  assert.equal(nextOf(nodes).url, "http://db1:1");
  assert.ok(nextOf(nodes).needsClusterCheck);
});
