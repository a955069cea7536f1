// A cluster with TLS that wants tokens.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { env } from "node:process";
import { test } from "node:test";
import { inspect } from "node:util";
import { Client, Forbidden, Unauthorized } from "raftd";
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

test("a token is neither shown nor sent in the clear", async () => {
  const client = new Client(...urls, { authority, token: "very\nsecret" });
  await assert.rejects(client.get("a"), (error) => !inspect([error, client], { depth: 9 }).includes("secret"));
  assert.throws(() => new Client("http://node.invalid", { token: "secret" }), /use https/);
});

test("without the authority no node is trusted", async () => {
  await assert.rejects(new Client(urls[0], { timeout: 0.5 }).put("a", ""), { name: "Unavailable" });
  assert.throws(() => new Client(...urls, { authority: file }), /not its name/);
});
