// The package as users get it, outside the checkout and without a registry, and the programs of the manual.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { env, getuid } from "node:process";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Client } from "raftd";
import { serve, startCluster } from "./cluster.js";

const REPOSITORY = fileURLToPath(new URL("../../..", import.meta.url));
const CLIENT = `${REPOSITORY}clients/javascript`;
const TOLD = "worker-1 state 64 token free";
const DENO = ["run", "--quiet", "--allow-net=127.0.0.1"];

Object.assign(env, {
  npm_config_offline: true,
  npm_config_update_notifier: false,
  npm_config_cache: `${tmpdir()}/npm`,
});
const run = async (cwd, program, ...words) => (await promisify(execFile)(program, words, { cwd })).stdout.trim();

const reports = new EventEmitter();
const origin = await serve(async (request, response) => {
  const file = project + new URL(request.url, origin).pathname;
  if (request.method === "POST") reports.emit("told", await text(request));
  response.setHeader("Content-Type", file.endsWith(".js") ? "text/javascript" : "text/html");
  response.end(existsSync(file) ? readFileSync(file) : "");
});
const { urls } = await startCluster(`--allowed-origins=${origin}`);
const project = await install(`${tmpdir()}/${await run(tmpdir(), "npm", "pack", "--silent", CLIENT)}`);
cpSync(`${CLIENT}/tests/program.ts`, `${project}/program.ts`);

async function install(address) {
  const folder = mkdtempSync(`${tmpdir()}/project-`);
  writeFileSync(`${folder}/package.json`, '{ "type": "module" }');
  await run(folder, "npm", "install", "--no-audit", "--no-save", address);
  return folder;
}

/** The JavaScript of a page, with the nodes of the test. */
function programs(page) {
  const pointed = readFileSync(page, "utf8").replace(/http:\/\/127.0.0.1:800(\d)/g, (_, number) => urls[number - 1]);
  return Array.from(pointed.matchAll(/^```[jt]s\n(.*?)^```/gms), (match) => match[1]);
}

/** The first program of the README continues its conversation, in either runtime. */
async function checkExample(folder) {
  const client = new Client(...urls);
  writeFileSync(`${folder}/chat.mjs`, programs(`${CLIENT}/README.md`)[0]);
  const turn = "user Hi\nassistant Hello";
  assert.equal(await run(folder, "node", "chat.mjs"), turn);
  assert.equal(await run(folder, "deno", ...DENO, "chat.mjs"), `${turn}\n${turn}`);
  assert.equal(await client.holder("ada/chat-1"), null);
  assert.ok(await client.session("ada/chat-1").delete());
}

test("the tarball runs the example", () => checkExample(project));

test("a git address runs the example, and is the same package", async () => {
  const copy = mkdtempSync(`${tmpdir()}/git-`);
  for (const path of ["package.json", "clients/javascript"]) {
    cpSync(REPOSITORY + path, `${copy}/${path}`, { recursive: true });
  }
  await run(copy, "sh", "-c", "git init && git add . && git -c user.name=t -c user.email=t commit --no-gpg-sign -m t");
  await checkExample(await install(`git+file://${copy}`));
  const [outer, inner] = [REPOSITORY, CLIENT].map((folder) => readFileSync(`${folder}/package.json`, "utf8"));
  assert.equal(outer.replaceAll("clients/javascript/", ""), inner);
});

test("a program in TypeScript passes a strict check, and runs in Deno", async () => {
  const main = `import { main } from "./program.ts"; console.log(await main(Deno.args, "deno"));`;
  writeFileSync(`${project}/main.ts`, main);
  assert.equal(await run(project, "deno", ...DENO, "--check", "main.ts", ...urls), TOLD);
});

test("Deno reaches this machine directly, although HTTP_PROXY is set", async () => {
  const proxy = await serve((_, response) => response.writeHead(500).end());
  const main = `import { Client } from "raftd"; console.log(await new Client(...Deno.args).get("absent"));`;
  writeFileSync(`${project}/proxied.js`, main);
  const variables = ["NO_PROXY=", "no_proxy=", "DENO_NO_UPDATE_CHECK=1", `HTTP_PROXY=${proxy}`];
  assert.equal(await run(project, "env", ...variables, "deno", ...DENO, "proxied.js", ...urls), "null");
});

test("the defaults of Node.js 18 reach a name whose first address is refused", async () => {
  async function main(url) {
    Object.defineProperty(globalThis.process.versions, "node", { value: "18.18.0" });
    (await import("node:net")).setDefaultAutoSelectFamily(false);
    const addresses = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
    (await import("node:dns")).default.lookup = (_, { all }, done) =>
      setTimeout(() => all ? done(null, addresses) : done(null, addresses[0].address, 4));
    const heap = new (await import("raftd")).Client(url.replace("127.0.0.1", "localhost")).heap("two addresses");
    await heap.write("abc");
    console.log((await heap.info()).size);
  }
  assert.equal(await run(project, "node", "--eval", `(${main})("${urls[0]}")`), "3");
});

/** Returns the result of an async function, whose source this is, as text. */
async function inChromium(t, main) {
  const page = `<script type="importmap">{ "imports": { "raftd": "/node_modules/raftd/src/index.js" } }</script>
    <script>(${main})(${JSON.stringify(urls)}).catch(String)
      .then((body) => fetch("/told", { method: "POST", body }))</script>`;
  writeFileSync(`${project}/page.html`, page);
  const flags = [
    "--headless",
    "--disable-background-networking",
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    `--user-data-dir=${mkdtempSync(`${tmpdir()}/chromium-`)}`,
    // Chromium's sandbox does not work for root.
    ...getuid() === 0 ? ["--no-sandbox"] : [],
  ];
  // Chromium creates a socket in TMPDIR, and exits if its path exceeds 107 bytes.
  const options = { stdio: "ignore", cwd: tmpdir(), env: { ...env, TMPDIR: "." } };
  const browser = spawn("chromium", [...flags, `${origin}/page.html`], options);
  t.after(() => browser.kill());
  return (await once(reports, "told"))[0];
}

test("the same program runs in Chromium", async (t) => {
  await run(project, "deno", "transpile", "program.ts", "--output=program.js");
  assert.equal(await inChromium(t, `async (urls) => (await import("/program.js")).main(urls, "page")`), TOLD);
});

test("a page with more streams than connections completes its calls, and misses no change", async (t) => {
  async function main([url]) {
    const client = new (await import("raftd")).Client(url, { timeout: 30 });
    const log = client.session("crowded");
    const { revision } = await log.write({ append: [{ data: 0 }] });
    async function read(stream) {
      const indexes = [];
      for await (const { index } of stream) if (indexes.push(index) === 3) return indexes.join("");
    }
    const streams = Array.from({ length: 7 }, () => [
      log.follow(),
      client.feed({ session: log.name, fromRevision: revision }),
    ]);
    const reads = Promise.all(streams.flat().map(read));
    for (const data of [1, 2]) await log.appendMessage(data);
    return [...new Set(await reads)].join();
  }
  assert.equal(await inChromium(t, main), "012");
});

test("the agent of the manual resumes", async () => {
  const [agent, ...others] = programs(`${REPOSITORY}docs/agents/building-agents.md`);
  assert.deepEqual(others, []);
  assert.ok(agent.split("\n").filter(Boolean).length <= 10);
  writeFileSync(`${project}/agent.mjs`, agent);
  for (const notes of ["[ 0 ]", "[ 0, 1 ]"]) assert.equal(await run(project, "node", "agent.mjs"), notes);
});

test("the session store of the manual has the SDK's type, and resumes", async () => {
  // The SDK itself is not installed: a stand-in takes its name.
  const sdk = `${project}/claude-sdk.ts`;
  cpSync(`${CLIENT}/tests/claude-sdk.ts`, sdk);
  const [program] = programs(`${CLIENT}/CLAUDE_AGENT.md`);
  writeFileSync(`${project}/claude.ts`, program.replace("@anthropic-ai/claude-agent-sdk", sdk));
  for (const reply of ["0 earlier entries", "2 earlier entries"]) {
    assert.equal(await run(project, "deno", ...DENO, "--check", "claude.ts"), reply);
  }
});

test("the pieces of the manual print what their comments say", async () => {
  const pieces = programs(`${CLIENT}/README.md`).slice(1).join("");
  const head = `import { Client } from "raftd"; const client = new Client(...${JSON.stringify(urls)});`;
  writeFileSync(`${project}/pieces.js`, head + pieces);
  const expected = Array.from(pieces.matchAll(/console\.log.* \/\/ (.*)/g), (match) => match[1]);
  for (const runtime of [["node"], ["deno", ...DENO, "--allow-read=.", "--allow-write=."]]) {
    assert.deepEqual((await run(project, ...runtime, "pieces.js")).split("\n"), expected);
    const client = new Client(...urls);
    await Promise.all([client.deleteSessions("task-"), client.deleteSessions("replies/"), client.delete("rate")]);
  }
});
