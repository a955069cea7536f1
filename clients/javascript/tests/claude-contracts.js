// What the Claude Agent SDK requires of a SessionStore: the 14 contracts that its Python package checks.

import assert from "node:assert/strict";

export const CHAT = { projectKey: "shop", sessionId: "chat" };
export const agent = (name, key = CHAT) => ({ ...key, subpath: `subagents/${name}` });
export const said = (...texts) => texts.map((text) => ({ type: "user", uuid: text, text }));

/** Stands in for the SDK's `foldSessionSummary`. The count shows an entry that was folded twice or never. */
export function fold(previous, { sessionId }, entries) {
  const count = (previous?.data.count ?? 0) + entries.length;
  return { sessionId, mtime: previous?.mtime ?? 0, data: { count, last: entries.at(-1).text } };
}

const sessionIds = async (store, project) => (await store.listSessions(project)).map((each) => each.sessionId).sort();
const loadAll = (store, ...keys) => Promise.all(keys.map((key) => store.load(key)));
const isInMilliseconds = (time) => Number.isInteger(time) && time > Date.UTC(2020) && time < Date.UTC(2200);

async function fill(store, ...keys) {
  for (const key of keys) await store.append(key, said("hello"));
}

/** Each takes an empty store that has `fold`. */
export const CONTRACTS = {
  async "a batch is loaded as it was appended"(store) {
    await store.append(CHAT, said("two", "one"));
    assert.deepEqual(await store.load(CHAT), said("two", "one"));
  },
  async "an unknown transcript is null"(store) {
    assert.equal(await store.load(CHAT), null);
    await fill(store, CHAT);
    assert.equal(await store.load(agent("unknown")), null);
  },
  async "batches keep the order of the calls"(store) {
    await Promise.all([said("9"), said("1", "5"), said("3")].map((batch) => store.append(CHAT, batch)));
    assert.deepEqual(await store.load(CHAT), said("9", "1", "5", "3"));
  },
  async "an empty batch changes nothing"(store) {
    await fill(store, CHAT);
    for (const key of [CHAT, agent("idle")]) await store.append(key, []);
    assert.deepEqual(await loadAll(store, CHAT, agent("idle")), [said("hello"), null]);
  },
  async "a subagent has a transcript of its own"(store) {
    await store.append(CHAT, said("main"));
    await store.append(agent("a"), said("sub"));
    assert.deepEqual(await loadAll(store, CHAT, agent("a")), [said("main"), said("sub")]);
  },
  async "projects are separate"(store) {
    const keys = ["shop", "shop/chat"].map((projectKey) => ({ ...CHAT, projectKey }));
    for (const key of keys) await store.append(key, said(key.projectKey));
    assert.deepEqual(await loadAll(store, ...keys), [said("shop"), said("shop/chat")]);
    for (const { projectKey } of keys) assert.deepEqual(await sessionIds(store, projectKey), ["chat"]);
  },
  async "listSessions has the sessions of one project, with their times"(store) {
    await fill(store, CHAT, { ...CHAT, sessionId: "ü/%" }, { projectKey: "shops", sessionId: "other" });
    assert.deepEqual(await sessionIds(store, "shop"), ["chat", "ü/%"]);
    assert.ok((await store.listSessions("shop")).every(({ mtime }) => isInMilliseconds(mtime)));
    assert.deepEqual(await store.listSessions("unknown"), []);
  },
  async "listSessions leaves out subagents"(store) {
    await fill(store, CHAT, agent("a"));
    assert.deepEqual(await sessionIds(store, "shop"), ["chat"]);
  },
  async "delete removes a transcript, and accepts an unknown one"(store) {
    await store.delete(CHAT);
    await fill(store, CHAT);
    await store.delete(CHAT);
    assert.equal(await store.load(CHAT), null);
  },
  async "delete takes the subagents along, and nothing else"(store) {
    const others = [{ ...CHAT, sessionId: "chat2" }, { ...CHAT, projectKey: "other" }];
    await fill(store, CHAT, agent("a"), agent("b"), ...others);
    await store.delete(CHAT);
    assert.deepEqual(await loadAll(store, CHAT, agent("a"), agent("b")), [null, null, null]);
    assert.deepEqual(await loadAll(store, ...others), [said("hello"), said("hello")]);
    assert.deepEqual([await store.listSubkeys(CHAT), await sessionIds(store, "shop")], [[], ["chat2"]]);
  },
  async "delete with a subpath removes only that"(store) {
    await fill(store, CHAT, agent("a"), agent("ab"));
    await store.delete(agent("a"));
    assert.deepEqual(await loadAll(store, CHAT, agent("a"), agent("ab")), [said("hello"), null, said("hello")]);
    assert.deepEqual(await store.listSubkeys(CHAT), ["subagents/ab"]);
  },
  async "listSubkeys has the subpaths of one session"(store) {
    await fill(store, CHAT, agent("a"), agent("b"), agent("c", { ...CHAT, sessionId: "chat2" }));
    assert.deepEqual((await store.listSubkeys(CHAT)).sort(), ["subagents/a", "subagents/b"]);
  },
  async "listSubkeys leaves out the main transcript"(store) {
    assert.deepEqual(await store.listSubkeys(CHAT), []);
    await fill(store, CHAT);
    assert.deepEqual(await store.listSubkeys(CHAT), []);
  },
  async "a summary folds the main transcript, and has the time of the listing"(store) {
    await store.append(CHAT, said("a", "b"));
    await store.append(CHAT, said("b", "c"));
    await fill(store, agent("a"), { ...CHAT, projectKey: "other" });
    const [{ mtime }] = await store.listSessions("shop");
    const summary = { sessionId: "chat", mtime, data: { count: 3, last: "c" } };
    assert.deepEqual(await store.listSessionSummaries("shop"), [summary]);
    await store.delete(CHAT);
    for (const project of ["shop", "unknown"]) assert.deepEqual(await store.listSessionSummaries(project), []);
  },
};
