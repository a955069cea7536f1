// A constant load on raftd's keys or session logs, for k6 (docs/operations/load-testing.md):
//
//   k6 run --no-usage-report -e URLS=http://10.0.0.1:8001,http://10.0.0.2:8001 -e WORKLOAD=sessions load.js
//
// It checks each response, but does not verify the stored data: `raftctl bench` does. It retries no request.
// Each run writes under its own prefix in bench/k6-, and deletes that data at the end, also after one Ctrl-C.

import { check } from "k6";
import execution from "k6/execution";
import http from "k6/http";
import { Counter, Trend } from "k6/metrics";

/** The client URLs of the nodes, separated by commas. */
const URLS = (__ENV.URLS ?? "").split(",").map((url) => url.trim().replace(/\/$/, ""));
/** As in `raftctl bench`: puts, mixed or sessions. */
const WORKLOAD = __ENV.WORKLOAD ?? "puts";
/** Operations per second. */
const RATE = positiveInteger("RATE", 500);
/** With a unit, such as 2m. */
const DURATION = __ENV.DURATION ?? "10s";
/** The most operations in flight. k6 drops an operation that is due while all are busy. */
const CONNECTIONS = positiveInteger("CONNECTIONS", 64);
/** The threshold for the p99 of an operation, in milliseconds. */
const MAX_P99 = positiveInteger("MAX_P99", 100);
const KEYS = positiveInteger("KEYS", 10_000);
const SESSIONS = positiveInteger("SESSIONS", 1_000);
const VALUE = ".".repeat(positiveInteger("VALUE_SIZE", 256));
/** TOKEN_FILE names the file with the token, if the cluster requires one. */
const HEADERS = __ENV.TOKEN_FILE ? { Authorization: `Bearer ${open(__ENV.TOKEN_FILE).trim()}` } : {};

const WORKLOADS = { puts: put, mixed: putOrRead, sessions: turn };

if (!URLS.every((url) => /^https?:\/\/./.test(url))) {
  throw new Error("URLS must list client URLs, such as -e URLS=http://10.0.0.1:8001,http://10.0.0.2:8001");
}
if (!Object.keys(WORKLOADS).includes(WORKLOAD)) {
  throw new Error(`WORKLOAD must be puts, mixed or sessions, not "${WORKLOAD}"`);
}

const operations = new Counter("operations");
const operationDuration = new Trend("operation_duration", true);

export const options = {
  scenarios: {
    load: {
      executor: "constant-arrival-rate",
      rate: RATE,
      duration: DURATION,
      preAllocatedVUs: CONNECTIONS,
    },
  },
  thresholds: {
    checks: ["rate==1"],
    dropped_iterations: ["count==0"],
    operations: ["count>0"],
    operation_duration: [`p(99)<=${MAX_P99}`],
  },
  summaryTrendStats: ["med", "p(90)", "p(99)", "max"],
  batchPerHost: 20,
  teardownTimeout: "1h",
};

export function setup() {
  return { prefix: `bench/k6-${crypto.randomUUID()}/` };
}

export default function ({ prefix }) {
  const responses = WORKLOADS[WORKLOAD](prefix, execution.scenario.iterationInTest);
  if (!responses) return;
  operations.add(1);
  operationDuration.add(responses.reduce((sum, response) => sum + response.timings.duration, 0));
}

export function teardown({ prefix }) {
  const query = `?prefix=${encodeURIComponent(prefix)}`;
  const path = WORKLOAD === "sessions" ? "/v1/sessions" : "/v1/kv";
  const url = URLS.find((url) => http.get(`${url}/readyz`, parameters("cleanup")).status === 200) ?? URLS[0];
  const body = (response) => {
    if (response.status === 200) return response.json();
    throw new Error(`data may remain under ${prefix}: the cleanup got ${response.body || response.error}`);
  };

  while (body(http.del(url + path + query, null, parameters("cleanup"))).next !== null);
  if (WORKLOAD !== "sessions") return;
  // No request deletes the tags of several heaps.
  let after = "";
  do {
    const page = body(http.get(`${url}/v1/heaps${query}${after}`, parameters("cleanup")));
    const targets = page.results.map(({ heap }) => `${url}/v1/heaps/${encodeURIComponent(heap)}/tags`);
    if (targets.length > 0) {
      http.batch(targets.map((tags) => ["DELETE", tags, null, parameters("cleanup")])).forEach(body);
    }
    after = page.next === null ? "" : `&start_after=${encodeURIComponent(page.next)}`;
  } while (after);
}

// Each workload returns the responses of one operation, or null if it has failed.

function put(prefix, number) {
  const response = http.put(`${nodeURL()}/v1/kv/${prefix}${number % KEYS}`, VALUE, parameters("put"));
  return check(response, { "put succeeded": ({ status }) => status === 200 || status === 201 }) ? [response] : null;
}

/** Four linearizable reads follow each put. A key may be read before its first put is done. */
function putOrRead(prefix, number) {
  const puts = Math.floor(number / 5);
  if (number % 5 === 0) return put(prefix, puts);
  const key = Math.floor(Math.random() * Math.min(puts + 1, KEYS));
  const expected = { responseCallback: http.expectedStatuses(200, 404) };
  const response = http.get(`${nodeURL()}/v1/kv/${prefix}${key}`, { ...parameters("read"), ...expected });
  return check(response, { "read succeeded": ({ status }) => status === 200 || status === 404 }) ? [response] : null;
}

/** Appends a step with heap tags to a session log, and reads the log's last five entries. */
function turn(prefix, number) {
  const log = `${prefix}log-${number % SESSIONS}`;
  const url = `${nodeURL()}/v1/sessions/${encodeURIComponent(log)}/entries`;
  const step = {
    input_heap: number >= SESSIONS ? `${prefix}heap-${number - SESSIONS}` : undefined,
    output_heap: `${prefix}heap-${number}`,
    code: VALUE,
    tags: { session: log, step: String(number) },
  };
  const append = http.post(url, JSON.stringify(step), parameters("append", { "Content-Type": "application/json" }));
  if (!check(append, { "append succeeded": ({ status }) => status === 201 })) return null;
  const tail = http.get(`${url}?order=desc&limit=5`, parameters("tail"));
  const isCurrent = () => tail.status === 200 && tail.json("next_index") > append.json("index");
  return check(tail, { "tail is current": isCurrent }) ? [append, tail] : null;
}

/** Each virtual user keeps one connection to one node. */
function nodeURL() {
  return URLS[execution.vu.idInTest % URLS.length];
}

/** Without a name, k6 would keep a time series for each URL. */
function parameters(name, headers = {}) {
  return { headers: { ...HEADERS, ...headers }, tags: { name }, timeout: "10s" };
}

function positiveInteger(name, fallback) {
  const text = __ENV[name] ?? String(fallback);
  if (!/^[1-9][0-9]*$/.test(text)) throw new Error(`${name} must be a positive integer, not "${text}"`);
  return Number(text);
}
