// The JavaScript side of callers.py. It finds the methods and their parameters in the generated declarations.

import { readdirSync, readFileSync } from "node:fs";
import process from "node:process";
import { Transport } from "../../../javascript/src/core/transport.js";

const PACKAGE = new URL("../../../javascript/", import.meta.url);
const read = (path) => readFileSync(new URL(path, PACKAGE), "utf8");
const entries = Object.values(JSON.parse(read("package.json")).exports);
const raftd = Object.assign({}, ...await Promise.all(entries.map((entry) => import(new URL(entry.default, PACKAGE)))));

const TTL = 3600;
const KEY = { projectKey: "user", sessionId: "chat" };
const put = (name, members) => [{ put: name, value: "new", ...members }];

/** The arguments of overloads, and of calls that have the options in another place. */
const FORMS = {
  "Session.append": (name, options) => ["code", name, options],
  "Session.append of a message": (_, options) => [{ role: "user" }, options],
  "Session.write": (_, options) => [{ append: [{ data: "new" }], ...options }],
  "Session.write in keys": (name, options) => [{ keys: put(name, options) }],
  "Reply.start in keys": (name, options) => [{ keys: put(name, options) }],
  "Client.queue": (_, options) => ["name", options],
  "Queue.work": (_, options) => [() => {}, { signal: AbortSignal.abort(), ...options }],
  "Client.transaction in a put": (name, options) => [[], put(name, options)],
  "Client.transaction in a delete": (name, options) => [[], [{ delete: name, ...options }]],
  "Client.transaction in a condition": (key, options) => [[{ key, value: "old", ...options }], put(key)],
  "Client.transaction in otherwise": (key, options) => [[{ key, value: "" }], [], { otherwise: put(key, options) }],
};

/** Yields `Class.method` with the names of its parameters, except the options. */
function* declaredMethods() {
  const files = readdirSync(new URL("types", PACKAGE), { recursive: true }).filter((file) => file.endsWith(".d.ts"));
  const text = files.map((file) => read(`types/${file}`)).join("");
  for (const [, owner, body] of text.matchAll(/^export class (\w+)(.*?)^}/gms)) {
    for (const [, name, rest] of body.matchAll(/^ {4}([a-z]\w*)(?:<.*?>)?\((?=(.*))/gms)) {
      if (!raftd[owner] || name === "constructor") continue;
      let flat = rest;
      for (const nested = /\([^()]*\)|\{[^{}]*\}/; nested.test(flat);) flat = flat.replace(nested, "key");
      const parameters = flat.split(")")[0].match(/\w+(?=\??:)/g) ?? [];
      // The declarations omit an override that keeps the signature.
      const overriding = Object.values(raftd).filter(({ prototype }) =>
        prototype instanceof raftd[owner] && Object.hasOwn(prototype, name)
      );
      for (const type of [raftd[owner], ...overriding]) {
        yield [`${type.name}.${name}`, parameters.filter((each) => !["options", "terms"].includes(each))];
      }
    }
  }
}

export class Caller {
  #parameters = new Map(declaredMethods());
  #requests = 0;
  #cleanups = [];
  #client;
  #leases;
  #invoke;

  static async start(client) {
    const [held, released] = await Promise.all([0, 1].map((n) => client.lease(`${process.pid}/${n}`, { ttl: TTL })));
    await released.release();
    return new Caller(client, { "a held lease": held, "a released lease": released });
  }

  constructor(client, leases) {
    this.#client = client;
    this.#leases = leases;
    Transport.prototype.call = new Proxy(Transport.prototype.call, {
      apply: (call, transport, given) => {
        this.#requests++;
        return call.apply(transport, given);
      },
    });
  }

  methods() {
    return [...new Set([...this.#parameters.keys(), ...Object.keys(FORMS)])];
  }

  async prepare(method, prefix, common) {
    for (const cleanup of this.#cleanups.splice(0)) await cleanup();
    const [owner, name] = method.split(/[. ]/);
    const receiver = await this.#receiver(owner, name, prefix, common.name);
    const known = {
      ...common,
      ...KEY,
      key: receiver instanceof raftd.RaftdSessionStore ? KEY : common.key,
      operations: put(common.key),
      body: () => {},
      lease: this.#leases["a held lease"],
      lastEventId: null,
      request: new Request("http://127.0.0.1/", { signal: AbortSignal.abort() }),
    };
    const usual = FORMS[method] ? [] : this.#parameters.get(method).map((parameter) => {
      if (!(parameter in known)) throw new Error(`${method}: add a value for its parameter ${parameter}`);
      return known[parameter];
    });
    this.#invoke = (options) => receiver[name](...FORMS[method]?.(common.name, options) ?? [...usual, options]);
  }

  async call(given) {
    const options = Object.entries(given).map(([name, value]) => [name, this.#leases[value] ?? value]);
    const requests = this.#requests;
    try {
      const result = await this.#invoke(Object.fromEntries(options));
      if (result instanceof ReadableStream) await new Response(result).arrayBuffer();
      if (result?.release) this.#cleanups.push(() => result.release());
      return "done";
    } catch (error) {
      if (error instanceof TypeError && this.#requests === requests) return "rejected";
      if (error instanceof raftd.RaftdError) return error.name;
      throw error;
    }
  }

  async #receiver(owner, method, prefix, name) {
    const client = this.#client;
    const log = client.session(name);
    const store = new raftd.RaftdSessionStore(client, { prefix });
    const queue = client.queue(prefix.slice(0, -1));
    if (owner === "FailedJob" || method === "remove") {
      await client.transaction([], ["jobs", "failed"].flatMap((state) => put(`queues/${prefix}${state}/${name}`)));
    }
    const owners = {
      Queue: () => queue,
      FailedJob: async () => (await queue.failed().next()).value,
      Client: () => client,
      Session: () => log,
      Heap: () => client.heap(name),
      Feed: () => client.feed(),
      Lease: () => client.lease(name, { ttl: TTL }),
      Writer: () => this.#inside((body) => log.writer(body, { leaseTtl: TTL })),
      Reply: async () => {
        const reply = log.reply("r");
        if (method !== "start") await reply.start({ timeout: TTL });
        return ["start", "run"].includes(method) ? reply : this.#inside((body) => reply.run(body, { leaseTtl: TTL }));
      },
      Replies: () => store.replies(KEY),
      RaftdSessionStore: () => store,
      ExclusiveSessionStore: () => store.exclusive(KEY, { leaseTtl: TTL }),
      UserData: () => store.user(KEY.projectKey),
    };
    if (!owners[owner]) throw new Error(`add a way to create a ${owner}`);
    const receiver = await owners[owner]();
    if (receiver.release) this.#cleanups.push(() => receiver.release());
    return receiver;
  }

  /** Returns the argument of a job's body, which runs until the next `prepare`. */
  #inside(run) {
    return new Promise((resolve, reject) => {
      const job = run((argument) => {
        resolve(argument);
        return new Promise((finish) => this.#cleanups.push(finish, () => job));
      }).catch(reject);
    });
  }
}
