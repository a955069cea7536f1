// Nodes for the tests of one file. Tests/System/javascript names programs and ports, and ends what is started here.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import { tmpdir } from "node:os";
import { env } from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "raftd";

if (!env.TEST_PORTS) throw new Error("run these tests with scripts/test Tests/System/javascript");
const ports = env.TEST_PORTS.split(" ");
const peers = [0, 1, 2].map((number) => `n${number}@127.0.0.1:${ports[number]}`);

class Node {
  constructor(number, flags) {
    this.address = `127.0.0.1:${ports[number]}`;
    this.url = `http://127.0.0.1:${ports[3 + number]}`;
    this.flags = [
      `--node-id=n${number}`,
      `--cluster-host=127.0.0.1`,
      `--cluster-port=${ports[number]}`,
      `--advertise-addr=${this.address}`,
      `--http-port=${ports[3 + number]}`,
      `--peers=${peers}`,
      `--session-db-path=${tmpdir()}/n${number}`,
      `--log-level=critical`,
      // Requests time out after three times the maximum.
      `--election-timeout-min=1500`,
      `--election-timeout-max=2000`,
      ...flags,
    ];
    this.start();
  }

  start() {
    this.process = spawn(`${env.RAFTD_BIN_DIR}/raftd`, this.flags, { stdio: ["ignore", "ignore", "inherit"] });
    this.process.unref();
  }

  /** Unlike /readyz, /health also waits until a new cluster has enabled the current log format. */
  ready() {
    return until(() => fetch(`${this.url}/health`, { method: "HEAD" }).then(({ ok }) => ok, () => false));
  }

  /** Kills or stops the node while the action runs. */
  async without(signal, action) {
    this.process.kill(signal);
    try {
      return await action();
    } finally {
      if (signal === "SIGSTOP") this.process.kill("SIGCONT");
      else await until(() => this.process.signalCode).then(() => this.start());
      await this.ready();
    }
  }
}

export const startNodes = (...flags) => [0, 1, 2].map((number) => new Node(number, flags));

export async function startCluster(...flags) {
  const nodes = startNodes(...flags);
  await Promise.all(nodes.map((node) => node.ready()));
  return { nodes, urls: nodes.map((node) => node.url) };
}

export async function until(condition) {
  for (let round = 0; !await condition(); round++) {
    if (round === 4000) throw new Error(`never true: ${condition}`);
    await sleep(30);
  }
}

/** A client that tries the addresses in this order. */
export function inOrder(...addresses) {
  const { random } = Math;
  Math.random = () => 0;
  try {
    return new Client(...addresses);
  } finally {
    Math.random = random;
  }
}

/** The first `count` items, or all. */
export async function take(items, count = Infinity) {
  const taken = [];
  for await (const item of items) if (taken.push(item) === count) break;
  return taken;
}

/** The address of a server that does not keep the process alive. */
export async function listen(handler) {
  const server = createServer(handler).on("connection", (socket) => socket.unref()).listen(0, "127.0.0.1");
  await once(server, "listening");
  return `http://127.0.0.1:${server.unref().address().port}`;
}

/** Like `listen`, for a stand-in for a node. */
export const serve = (handler) =>
  listen((request, response) => handler(request, response.setHeader("Raftd-Version", "1.0.0")));

/**
 * A proxy to the node. `relay(request, response, answer)` passes each response on, and `route` changes the path.
 * It drops the tag of the members, so that no fetch in the background gets among the requests of a test.
 */
export function proxy(url, relay, route = (path) => path) {
  return listen((request, response) => {
    const { method, headers } = request;
    const onward = forward(url + route(request.url), { method, headers }, (answer) => {
      delete answer.headers["raftd-members"];
      relay(request, response, answer);
    });
    response.on("close", () => onward.destroy());
    request.pipe(onward).on("error", () => response.destroy());
  });
}

/** The relay that changes nothing. */
export const pass = (_, response, answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers));

/** A way to the node on which `spoil(response, answer)` gets the first answer to such a method. */
export function spoiling(url, method, spoil) {
  let isDone = false;
  return proxy(url, (request, response, answer) => {
    if (isDone || request.method !== method) return pass(request, response, answer);
    isDone = true;
    spoil(response.writeHead(answer.statusCode, answer.headers), answer);
  });
}
