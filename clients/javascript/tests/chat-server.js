// Usage: node chat-server.js client|claude
// Runs the calls of the Python client's test_fresh_loads.py, one per connection. Prints its port.

import { once } from "node:events";
import { createServer } from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import { Client } from "raftd";
import { RaftdSessionStore } from "raftd/claude-agent";

const KINDS = {
  client(client, name) {
    const log = client.session(name);
    let held;
    return {
      hold: async () => (held = await client.lease(name, { ttl: 600 })).claim,
      release: () => held.release(),
      add: (text, claim) => log.write({ append: [{ data: text }], lease: claim ?? undefined }),
      load: async () => (await log.read()).entries.map(({ data }) => data),
    };
  },
  claude(client, name) {
    const key = { projectKey: "project", sessionId: name };
    let held;
    const store = (claim) => held ?? new RaftdSessionStore(client, { lease: claim ?? undefined });
    return {
      hold: async () => (held = await new RaftdSessionStore(client).exclusive(key, { leaseTtl: 600 })).lease.claim,
      release: () => held.release(),
      add: (text, claim) => store(claim).append(key, [{ type: "user", text }]),
      load: async () => (await store().load(key) ?? []).map(({ text }) => text),
    };
  },
};

const chats = new Map();
const server = createServer(async (socket) => {
  const [line] = await once(createInterface({ input: socket }), "line");
  const [id, url, name, method, values] = JSON.parse(line);
  if (!chats.has(id)) chats.set(id, KINDS[process.argv[2]](new Client(url, { timeout: 50 }), name));
  socket.end(JSON.stringify(await chats.get(id)[method](...values) ?? null));
}).listen(0, "127.0.0.1", () => console.log(String(server.address().port)));
