// The advice in the error for a final response.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "raftd";
import { serve } from "./cluster.js";

test("a delete is advised only where it works", async () => {
  for (const [code, doesDeleteWork] of [["quota_exceeded", true], ["no_space", false], ["new", false]]) {
    const url = await serve((_, response) => response.writeHead(507).end(JSON.stringify({ error: "full", code })));
    const { message } = await new Client(url, { timeout: 50 }).put("key", "").catch((error) => error);
    assert.deepEqual([/Delete data/.test(message), /disks/.test(message)], [doesDeleteWork, !doesDeleteWork]);
  }
});
