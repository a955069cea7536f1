// Random choices that RAFTD_TEST_SEED repeats.

import { createHash } from "node:crypto";
import { env } from "node:process";

/** Returns a function that picks one of some items. The test's output has the seed. */
export function seeded(t) {
  const seed = env.RAFTD_TEST_SEED ?? String(Date.now());
  t.diagnostic(`RAFTD_TEST_SEED=${seed}`);
  let count = 0;
  return (items) => items[createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % items.length];
}
