// Usage: node javascript_actor.cjs URL
// Calls the JavaScript client for a Python test. Each line is the body of a function, and gets a line with its result.

const { createInterface } = require("node:readline");

const AsyncFunction = (async () => {}).constructor;

async function main() {
  const { Client } = await import("../../javascript/src/index.js");
  const { RaftdSessionStore } = await import("../../javascript/src/claude-agent.js");
  const client = new Client(process.argv[2], { timeout: 50 });
  for await (const line of createInterface({ input: process.stdin })) {
    const [body, values] = JSON.parse(line);
    const names = { client, RaftdSessionStore, ...values };
    console.log(JSON.stringify(await new AsyncFunction(...Object.keys(names), body)(...Object.values(names)) ?? null));
  }
}

main();
