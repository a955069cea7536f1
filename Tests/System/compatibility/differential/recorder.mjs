// Usage: node recorder.mjs CHECKOUT URL
// The counterpart of recorder.py and python_calls.py for the JavaScript client.
import { createInterface } from "node:readline";

const [checkout, url] = process.argv.slice(2);
const { Client, ReplyError } = await import(`${checkout}/clients/javascript/src/index.js`);
const END = "end of the feed";

const COMPOUND = {
  job: (reply, pieces, ending) =>
    reply.run(async (running) => {
      for (const piece of pieces) await running.write(piece);
      if (ending === "raise") throw new ReplyError("the model failed");
    }),
  async events(reply) {
    if ((await reply.read()).status === "open") return null;
    let body = "";
    for await (const chunk of reply.events()) body += chunk;
    return body;
  },
  async stream(session, pieces, options) {
    await session.writer(async (writer) => {
      for (const piece of pieces) await writer.write(piece);
    }, options);
    return session.follow();
  },
  async locked(client, name, message, options) {
    const lease = await client.lease(name, { owner: "worker", ...options });
    const holder = await client.holder(name);
    await client.session(name).appendMessage(message, { lease }).finally(() => lease.release());
    return [holder, await client.holder(name)];
  },
  swap: (client, key, value) =>
    client.transaction([{ key, exists: false }], [{ put: key, value }], { otherwise: [{ get: key }] }),
};

const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
const optionName = (name) => (name === "content_type" ? "type" : camelCase(name));

function classesOf(value) {
  const parent = Object.getPrototypeOf(value);
  return parent === Object.prototype ? [] : [parent.constructor.name, ...classesOf(parent)];
}

async function perform(client, call) {
  let target = client;
  try {
    for (const [method, given, options] of call) {
      const values = given.map((each) => each?.bytes ?? each);
      const named = Object.entries(options).map(([name, value]) => [optionName(name), value]);
      if (named.length) values.push(Object.fromEntries(named));
      target = await (method in COMPOUND ? COMPOUND[method](target, ...values) : target[camelCase(method)](...values));
    }
    if (!target?.[Symbol.asyncIterator]) return target ?? String(target);
    const items = [];
    for await (const item of target) items.push(item);
    return items;
  } catch (error) {
    // Up to 0.9, a rejected start left an open reply, which would change the results of later calls.
    const isLeft = call.at(-1)[0] === "start" && (await target.read()).status === "open";
    if (isLeft) await client.session(target.name).delete();
    return { error: classesOf(error), code: error.code, status: error.status };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const client = new Client(url, { timeout: 50 });
  const first = await client.put(END, "");
  const results = [];
  for (const call of JSON.parse(line).calls) results.push({ [call.at(-1)[0]]: await perform(client, call) });
  await client.delete(END);
  const feed = [];
  for await (const change of client.feed({ keys: "", sessions: "", heaps: "", fromRevision: first + 1 })) {
    if (change.key === END) break;
    feed.push(change);
  }
  console.log(JSON.stringify({ results, feed }));
}
