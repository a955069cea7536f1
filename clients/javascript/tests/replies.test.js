// A reply in a conversation: its start, its job, its readers and its end.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Client, ReplyError, SessionChanged } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { startCluster, take, until } from "./cluster.js";
import { stored } from "./streams.js";

const { urls } = await startCluster();
const client = new Client(...urls, { timeout: 30 });
const COMPLETE = { status: "complete", reason: null };
/** With this TTL, only the job's feed can notice a stop. */
const PATIENT = { leaseTtl: 6000 };
const texts = async (chat) => (await stored(chat)).map(({ content }) => content);
const answer = (reply, text) => reply.run(() => reply.write(text));

async function ask(chat, id, options) {
  await chat.reply(id).start({ append: [{ content: `${id}?` }], ...options });
  return chat.reply(id);
}

/** Leaves a job waiting for its signal. `end` resolves to the status or the name of its error. */
async function begin(reply, text, options, before = () => {}) {
  const end = reply.run(async () => {
    await before();
    await reply.write(text);
    await once(reply.signal, "abort");
    await reply.write(" and the rest");
  }, { ...PATIENT, ...options }).catch((error) => error.status ?? error.name);
  await until(async () => (await reply.read()).text === text);
  return { end };
}

/** What a browser shows at the end, and the data of `end`. It reconnects. */
async function shown(reply, { lastId = "", duration } = {}) {
  let text = "";
  for (let round = 0; round < 2000; round++) {
    const response = reply.response(new Request(urls[0], { headers: { "Last-Event-ID": lastId } }), { duration });
    assert.equal(response.headers.get("Content-Type"), "text/event-stream");
    for (const block of (await response.text()).split("\n\n")) {
      const { id, event, data } = Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s)));
      lastId = id ?? lastId;
      if (event === "end") return [text, JSON.parse(data)];
      if (event === "reset") text = "^";
      else if (data) text += event === "activity" ? `<${JSON.parse(data).type}>` : JSON.parse(data);
    }
  }
  assert.fail("the reply never ended");
}

test("the question and the answer are stored once", async () => {
  const chat = client.session("once");
  const replies = await Promise.all([1, 2, 3].map(() => ask(chat, "r1", { set: { title: "T" } })));
  assert.equal((await chat.currentReply()).id, "r1");
  const outcomes = await Promise.all(replies.map((reply) => answer(reply, "Hi").catch(({ status }) => status)));
  assert.deepEqual(outcomes.sort(), ["complete", "complete", undefined]);
  assert.equal(await (await ask(chat, "r1")).stop(), false);
  assert.deepEqual(await stored(chat), [{ content: "r1?" }, { role: "assistant", content: "Hi" }]);
  assert.deepEqual([(await chat.info()).state, await chat.currentReply()], [{ title: "T" }, null]);
});

test("a stopped or superseded job stores no answer", async () => {
  const chat = client.session("edited");
  const first = await ask(chat, "r1");
  const stopped = await begin(first, "Vienna");
  const lease = first.lease.claim;
  assert.equal(await chat.reply("r1").stop("user"), true);
  await assert.rejects(chat.appendMessage("late", { lease }), { name: "LeaseLost" });
  const superseded = await begin(await ask(chat, "r2", { truncate: 0, keepPartial: true }), "Can");
  const { revision } = await chat.info();
  await assert.rejects(ask(chat, "outdated", { ifRevision: revision - 1 }), SessionChanged);
  await answer(await ask(chat, "r3", { ifRevision: revision }), "Canberra");
  assert.deepEqual([await stopped.end, await superseded.end], ["stopped", "superseded"]);
  assert.deepEqual(await texts(chat), ["r2?", "Can", "r3?", "Canberra"]);
  assert.equal((await stored(chat))[1].status, "superseded");
  assert.deepEqual(await shown(first), ["Vienna", { status: "stopped", reason: "user" }]);
});

test("an error or a missing job ends the readers with a reason", async () => {
  const chat = client.session("failing");
  for (const [error, reason] of [[new RangeError("sk-1"), "RangeError"], [new ReplyError("é".repeat(300))]]) {
    const reply = await ask(chat, error.name);
    const reader = shown(reply);
    await assert.rejects(reply.run(() => reply.write("Let me").then(() => Promise.reject(error))), error);
    assert.deepEqual(await reader, ["Let me", { status: "failed", reason: reason ?? "é".repeat(252) }]);
  }
  const unstarted = await ask(chat, "unstarted", { timeout: 0.2 });
  assert.deepEqual(await shown(unstarted), ["", { status: "failed", reason: "no job has worked on it" }]);
  await assert.rejects(answer(unstarted, "late"), { name: "ReplyEnded", status: "failed" });
  assert.deepEqual(await texts(chat), ["RangeError?", "ReplyError?", "unstarted?"]);
});

test("a successor replaces the text, and short responses resume", async () => {
  const chat = client.session("takeover");
  const reply = await ask(chat, "r1");
  const shutdown = new AbortController();
  const job = await begin(reply, "Draft", { signal: shutdown.signal });
  const lastId = /id: (.*)/.exec((await take(reply.events(), 2))[1])[1];
  const abandoned = reply.response(new Request(urls[0])).body.getReader();
  await abandoned.read();
  await abandoned.cancel();
  shutdown.abort();
  assert.equal(await job.end, "AbortError");
  let reader;
  await reply.run(async () => {
    reader = shown(reply, { lastId, duration: 0.01 });
    for (const data of ["Go\n\n", { type: "tool_call" }, "\ud83d", "\ude00"]) await reply.write(data);
    // A response whose time is spent on the pieces has no keepalive.
    await until(async () => (await take(reply.events(null, { duration: 0.3 }))).includes(": keepalive\n\n"));
    reply.message = { content: "custom" };
  });
  assert.deepEqual(await reader, ["^Go\n\n<tool_call>😀", COMPLETE]);
  assert.deepEqual(await shown(reply, { lastId: "no offset" }), await reader);
  assert.deepEqual(await texts(chat), ["r1?", "custom"]);
});

test("a reader stores the answer of a job that died after closing", async () => {
  const chat = client.session("orphan");
  const reply = await ask(chat, "r1");
  await client.session(reply.name).writer((writer) => writer.write("Done"));
  assert.deepEqual(await shown(reply), ["Done", COMPLETE]);
  assert.deepEqual(await texts(chat), ["r1?", "Done"]);
});

test("replies are unlisted, and deleted with their chat", async () => {
  const chat = client.session("ada/chat");
  const job = await begin(await ask(chat, "r1"), "Half");
  assert.deepEqual(await take(client.sessions("ada/")), [chat.name]);
  assert.equal((await take(client.sessionDetails("ada/"))).length, 1);
  assert.deepEqual(await take(client.sessions("ada/chat/@raftd/")), ["ada/chat/@raftd/replies/r1"]);
  await chat.delete();
  assert.deepEqual([await job.end, await client.deleteSessions("ada/")], ["gone", 0]);
});

test("a delete with a revision takes the replies along, unless the revision is outdated", async () => {
  const chat = client.session("grace/chat");
  await ask(chat, "r1");
  const { revision } = await chat.info();
  await assert.rejects(chat.delete({ ifRevision: revision + 1 }), SessionChanged);
  assert.deepEqual(await take(client.sessions("grace/chat/@raftd/")), ["grace/chat/@raftd/replies/r1"]);
  assert.ok(await chat.delete({ ifRevision: revision }));
  assert.equal(await client.deleteSessions("grace/"), 0);
});

test("a program's own logs are listed and kept", async () => {
  const chat = client.session("channels");
  const suffixes = ["news", "paused", "paused-ads", "paused/1", "replies", "replies-old", "replies/1"];
  const own = suffixes.map((suffix) => `channels/@raftd/${suffix}`);
  for (const name of own) {
    await client.session(name).write({ append: [{ data: "a" }], set: { title: "Own" }, ttl: 600 });
  }
  await ask(chat, "r1");
  const keptReply = await ask(client.session(own[0]), "r1");
  assert.deepEqual(await take(client.sessions(chat.name)), [chat.name, ...own]);
  for (const state of [false, true]) {
    const infos = await take(client.sessionDetails("channels/", { state }));
    assert.deepEqual(infos.map((info) => [info.name, info.state !== null]), own.map((name) => [name, state]));
  }
  await chat.delete();
  assert.deepEqual(await take(client.sessions("channels/@raftd/")), [...own, keptReply.name].sort());
});

test("each stored kind of attachment is recognized", async () => {
  const write = (suffix, changes) => client.session(`kinds${suffix}`).write(changes);
  await write("", { append: [{ data: "Hi" }] });
  await write("/@raftd/paused", { append: [{ data: { after: [], calls: [], is_encrypted: false } }] });
  await write("/@raftd/replies", { set: { reply: "a/b", decisions: {} }, ttl: 600 });
  await write("/@raftd/replies/a/b", { set: { timeout: 60, keep_partial: false }, ttl: 600 });
  assert.deepEqual(await take(client.sessions("kinds")), ["kinds"]);
  await client.session("kinds").delete();
  assert.equal(await client.deleteSessions("kinds"), 0);
});

test("a stop fences the exclusive run of a Claude session", async () => {
  const store = new RaftdSessionStore(client);
  const key = { projectKey: "project", sessionId: "session" };
  const reply = store.replies(key).reply("r1");
  await assert.rejects(reply.start({ append: [{ content: "Hi" }] }), /the framework writes/);
  await reply.start();
  const held = await store.exclusive(key);
  const job = await begin(reply, "Half", {}, () => reply.fence(held.lease));
  assert.deepEqual([await store.load(key), await store.listSubkeys(key)], [null, []]);
  await (await store.replies(key).currentReply()).stop();
  await assert.rejects(held.append(key, [{ type: "assistant" }]), { name: "LeaseLost" });
  await held.release();
  assert.equal(await job.end, "stopped");
  await store.delete(key);
  assert.equal((await reply.read()).status, "gone");
});
