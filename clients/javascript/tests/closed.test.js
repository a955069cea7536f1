// A cluster with TLS that wants tokens.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { env } from "node:process";
import { test } from "node:test";
import { inspect } from "node:util";
import { Client, Forbidden, Unauthorized } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";
import { startNodes, take } from "./cluster.js";

const raftctl = (...words) => execFileSync(`${env.RAFTD_BIN_DIR}/raftctl`, words, { encoding: "utf8", stdio: "pipe" });
const file = `${tmpdir()}/cluster.pem`;
raftctl("cert", "new", file);
const authority = readFileSync(file, "utf8");
const nodes = startNodes(`--cluster-ca=${file}`, "--http-cert=auto");
const urls = nodes.map((node) => node.url.replace("http:", "https:"));
for (const url of urls) await new Client(url, { authority, timeout: 30 }).get("ready");
const operator = readdirSync(`${tmpdir()}/n0`, { recursive: true }).find((name) => name.endsWith("operator-token"));
Object.assign(env, { RAFTCTL_CA: file, RAFTCTL_TOKEN_FILE: `${tmpdir()}/n0/${operator}` });
const tokens = (...words) => raftctl("token", ...words, `--endpoints=${nodes[0].address}`);

test("a token may change under a running client", async () => {
  let token = tokens("create", "keys", "--write=kv/a/*");
  const client = new Client(...urls, { authority, token: () => token });
  const fromRevision = await client.put("a/1", "one");
  assert.equal((await take(client.watch("a/", { fromRevision }), 1))[0].text, "one");
  await assert.rejects(client.heap("h").write(new Uint8Array(16 << 20)), Forbidden);
  token = tokens("create", "heaps", "--write=heaps/*");
  await client.heap("h").write(Uint8Array.of(7));
  assert.deepEqual([await client.heap("h").read(), (await client.heap("h").info()).size], [Uint8Array.of(7), 1]);
  tokens("revoke", "heaps");
  await assert.rejects(client.get("a/1"), Unauthorized);
});

test("a worker needs the queue's keys and leases, and the error names the missing rule", async () => {
  const queueWith = (...kinds) => {
    const token = tokens("create", kinds.join("-"), ...kinds.map((kind) => `--write=${kind}/queues/mail/*`));
    return new Client(...urls, { authority, token, timeout: 50 }).queue("mail");
  };
  const producer = queueWith("kv");
  await assert.rejects(producer.work(() => {}), { name: "Forbidden", resource: "leases" });
  await producer.add(null);
  await queueWith("kv", "leases").work(() => {}, { untilEmpty: true });
  assert.equal((await producer.stats()).waiting, 0);
});

test("a user's conversations are listed and deleted with its own token", async () => {
  const storeWith = (name, rules) => {
    const token = tokens("create", name, ...rules.map((rule) => `--write=${rule}`));
    return new RaftdSessionStore(new Client(...urls, { authority, token, timeout: 50 }), {
      foldSessionSummary: () => ({ data: { firstPrompt: "Hello" } }),
    });
  };
  const [projectKey, neighbour] = ["ada/é*", "ada/é*2"];
  const everyone = storeWith("everyone", ["*"]);
  const own = storeWith("ada", everyone.user(projectKey).tokenRules);
  await everyone.append({ projectKey: neighbour, sessionId: "a" }, [{ type: "user" }]);
  await assert.rejects(own.user(neighbour).conversations(), Forbidden);
  for (const sessionId of ["a/1", "b", "c"]) {
    const run = await own.exclusive({ projectKey, sessionId });
    for (const subpath of [undefined, "agent"]) {
      await run.append({ projectKey, sessionId, subpath }, [{ type: "user" }]);
    }
    await run.release();
  }
  const ada = own.user(projectKey);
  await ada.setTitle("a/1", "Trip");
  const first = await ada.conversations({ limit: 2 });
  const second = await ada.conversations({ limit: 2, after: first.next });
  const pages = [first, second].map((page) => page.conversations.map(({ sessionId, title }) => [sessionId, title]));
  assert.deepEqual([pages, second.next], [[[["a/1", "Trip"], ["c", "Hello"]], [["b", "Hello"]]], null]);
  const found = await ada.search("USER", { limit: 2 });
  const rest = await ada.search("USER", { after: found.next });
  const matches = [found, rest].map((page) => page.matches.map(({ session, excerpt }) => `${session} ${excerpt}`));
  assert.deepEqual([matches, rest.next], [[["a/1 user", "c user"], ["b user"]], null]);
  const titled = await ada.search("tríp ", { match: "words" });
  assert.deepEqual(titled.matches.map(({ session, excerpt }) => [session, excerpt]), [["a/1", "Trip"]]);
  assert.deepEqual((await ada.search("user", { match: "words" })).matches, []);
  await assert.rejects(own.user(neighbour).search("user"), Forbidden);
  await ada.delete();
  assert.deepEqual(await own.listSubkeys({ projectKey, sessionId: "b" }), []);
  assert.deepEqual(await ada.conversations(), { conversations: [], next: null });
  assert.equal((await everyone.listSessions(neighbour)).length, 1);
});

test("a token is neither shown nor sent in the clear", async () => {
  const client = new Client(...urls, { authority, token: "very\nsecret" });
  await assert.rejects(client.get("a"), (error) => !inspect([error, client], { depth: 9 }).includes("secret"));
  assert.throws(() => new Client("http://node.invalid", { token: "secret" }), /use https/);
});

test("tokens, CA text and addresses work as editors and shells save them", async () => {
  const token = tokens("create", "saved", "--read=kv/*").trim();
  const utf16 = (text) => Buffer.from(`\uFEFF${text}\r\n`, "utf16le");
  const forms = [
    (text) => `\uFEFF${text.replaceAll("\n", "\r\n")}\r\n`,
    (text) => `  ${text.replaceAll("\n", " \r")} \r`,
    (text) => text.replaceAll("\n", "\\n"),
    (text) => Buffer.from(`\uFEFF${text}`).toString("latin1"),
    (text) => Buffer.from(text),
    utf16,
    (text) => utf16(text).swap16(),
  ];
  for (const saved of forms) {
    const client = new Client(saved(urls[0]), { authority: saved(authority), token: saved(token) });
    assert.equal(await client.get("absent"), null, String(saved));
  }
  const get = async (address, options) => await new Client(address, { authority, token, ...options }).get("absent");
  for (
    const [address, options, message] of [
      [urls[0], { token: String(utf16(token)) }, /token is .*UTF-16/],
      [urls[0], { token: `"${token}"` }, /quotes/],
      [urls[0], { token: `Bearer ${token}` }, /Bearer/],
      [urls[0], { token: `${token}\u200B` }, /invisible/],
      [urls[0], { token: "\r" }, /empty/],
      [urls[0], { token: () => undefined }, /must be a string or bytes, but got undefined/],
      [urls[0], { authority: String(utf16(authority)) }, /authority is .*UTF-16/],
      [urls[0], { authority: authority.replace("-----END CERTIFICATE", "") }, /truncated/],
      [String(utf16(urls[0])), {}, /address is .*UTF-16/],
      [`"${urls[0]}"`, {}, /quotes/],
      [urls.join(), {}, /split the list/],
      [`${urls[0]}/ui#keys`, {}, new RegExp(`use ${urls[0]}$`)],
      [undefined, {}, /environment variable/],
    ]
  ) await assert.rejects(get(address, options), { name: "TypeError", message });
  await assert.rejects(get(`${urls[0]}/mcp`), { name: "WrongAddress", message: new RegExp(`Use ${urls[0]}\\.`) });
  await assert.rejects(get(nodes[0].url, { authority: undefined }), /requires TLS/);
});

test("without the authority no node is trusted", async () => {
  // On a busy machine, an attempt can time out before its handshake.
  let failure;
  for (let attempt = 0; attempt < 60 && !/certificate/.test(failure?.message); attempt++) {
    failure = await new Client(urls[0], { timeout: 0.5 }).put("a", "").catch((error) => error);
    assert.equal(failure.name, "Unavailable");
  }
  assert.match(failure.message, /unable to verify the first certificate|self.signed certificate/);
  assert.throws(() => new Client(...urls, { authority: file }), /not its name/);
});

test("update gets no state that another token has read", async () => {
  const own = tokens("create", "reader", "--write=sessions/*");
  const other = tokens("create", "outsider", "--write=kv/*");
  let token = own;
  const client = new Client(...urls, { authority, token: () => token, timeout: 50 });
  const log = client.session("secret");
  const seen = [];
  const update = (_, { state }) => (seen.push(state), {});
  const fillers = [() => log.appendNew([], { set: { title: "private" } }), () => log.read()];
  for (const fill of fillers) {
    token = own;
    await fill();
    token = other;
    await assert.rejects(log.appendNew([{ data: 1 }], { update }), Forbidden);
    assert.deepEqual(seen, []);
  }
  token = own;
  await log.appendNew([{ data: 1 }], { update });
  assert.deepEqual(seen, [{ title: "private" }]);
});

test("cached entries and ids need the rule for their log", async () => {
  const own = tokens("create", "cached", "--write=sessions/*");
  const other = tokens("create", "uncached", "--write=kv/*");
  let token;
  const client = new Client(...urls, { authority, token: () => token, timeout: 50 });
  const store = new RaftdSessionStore(client);
  const log = client.session("cached");
  const key = { projectKey: "cached", sessionId: "chat" };
  const text = "private ".repeat(4000);
  const calls = [
    () => store.append(key, [{ type: "user", uuid: "1", text }]),
    () => store.load(key),
    () => log.appendNew([{ id: "1", data: text }]),
  ];
  for (const call of calls) {
    token = own;
    await call();
    token = other;
    await assert.rejects(call(), Forbidden);
  }
});
