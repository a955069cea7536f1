// Usage: actor.js follow | write URL...
// As actor.py, with the JavaScript client.

import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, WriterLost } from "../../../../clients/javascript/src/index.js";

const [role, ...urls] = process.argv.slice(2);
const session = new Client(...urls, { token: process.env.TOKEN }).session("reply");
const report = (fields) => console.log(JSON.stringify(fields));

async function follow() {
  let after = null;
  for (const wait of [0, 600]) {
    try {
      for await (const entry of session.follow({ after, wait })) {
        report({ token: entry.data });
        after = entry.offset;
      }
      return report({ outcome: "complete" });
    } catch (error) {
      if (!(error instanceof WriterLost)) throw error;
      report({ outcome: "writer_lost" });
    }
  }
}

async function write(reply) {
  let number = reply.nextIndex;
  process.stdin.resume();
  while (!process.stdin.readableEnded) {
    const tokens = Array.from({ length: 20 }, () => `${number++}${process.env.SUFFIX}`);
    for (const token of tokens) {
      await reply.write(token);
      await sleep(10);
    }
    await reply.flush();
    for (const token of tokens) report({ token });
  }
}

await (role === "follow" ? follow() : session.writer(write, { takeOver: true }));
