// Random identifiers.

import { globalProcess, hasNodeModules, nodeModule } from "../base/runtime.js";
import { toHex } from "./wire.js";

/** 128 random bits in hex. */
export async function uniqueId() {
  const source = globalThis.crypto ?? (await nodeModule("crypto")).webcrypto;
  return toHex(source.getRandomValues(new Uint8Array(16)));
}

/** A unique name by which an operator finds this process: its host and its id, and a random suffix. */
export async function processName() {
  const suffix = (await uniqueId()).slice(0, 16);
  // Deno would ask for a permission.
  if (!hasNodeModules || globalProcess.versions.deno) return `js-${suffix}`;
  const host = (await nodeModule("os")).hostname().replace(/[^\w.-]/g, "").slice(0, 64);
  return `${host}-${globalProcess.pid}-${suffix}`;
}
