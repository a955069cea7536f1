// Requests to the node.

/** An answer other than 2xx. */
class Refusal extends Error {
  constructor(status, message, code) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** True if the token lacks a permission, which is not a fault of the cluster. */
const isForbidden = (failure) => failure?.code === "forbidden";

const explain = (failure) => `${isForbidden(failure) ? "No access" : "Could not load"}: ${failure.message}`;

let token = sessionStorage.getItem("token");

const meters = new WeakMap();

/** Counts the requests that use a signal from now on, and the declared bytes of their responses.
    @type {(signal: AbortSignal) => { requests: number, bytes: number }} */
const meter = (signal) => meters.set(signal, { requests: 0, bytes: 0 }).get(signal);

/** Requests a path, which is relative, so that the page also works below a path of a proxy. `options` are those of
    `fetch`. Throws Refusal. */
async function request(path, signal, options = {}) {
  const headers = { ...options.headers, ...(token && { Authorization: `Bearer ${token}` }) };
  const settings = { ...options, headers, signal, cache: "no-store", credentials: "omit" };
  const cost = meters.get(signal);
  if (cost) cost.requests += 1;
  const response = await fetch(path, settings).catch((failure) => {
    throw failure.name === "TypeError" ? new Error("the node is unreachable") : failure;
  });
  if (cost) cost.bytes += Number(response.headers.get("Content-Length"));
  const date = Date.parse(response.headers.get("Date"));
  if (Math.abs(date - Date.now() - clockOffset) > 2000) clockOffset = date - Date.now();
  if (response.ok) return response;
  const body = await response.json().catch(() => ({}));
  if (response.status === 401) askForToken();
  throw new Refusal(response.status, body.error ?? `the node returned HTTP ${response.status}`, body.code);
}

/** Reads what clients keep: the latest, or without a leader what this node has. */
function read(path, signal, options) {
  const stale = reach === "itself" ? `${path.includes("?") ? "&" : "?"}consistency=stale` : "";
  return request(path + stale, signal, options);
}

const readJSON = async (path, signal) => (await read(path, signal)).json();

/** Makes a read-only call of etcd's JSON gateway, which accepts only POST. */
async function readEtcd(call, body, signal) {
  return (await request(`v3/${call}`, signal, { method: "POST", body: JSON.stringify(body) })).json();
}

const utf8 = (text) => new TextEncoder().encode(text);

/** Compares names as the server does, by their UTF-8 bytes. JavaScript's `<` differs above U+FFFF. */
function compareNames(one, other) {
  const [left, right] = [utf8(one), utf8(other)];
  const place = left.findIndex((byte, place) => byte !== right[place]);
  return place < 0 ? left.length - right.length : left[place] - (right[place] ?? -1);
}

/** A percent-encoded `start_after` that skips every name with a prefix. UTF-8 has no byte 0xFF. */
const afterAll = (prefix) => `${encodeURIComponent(prefix)}%FF`;

/** A percent-encoded `start_after` whose first result is `name`, if that exists. */
function justBefore(name) {
  const data = [...utf8(name)];
  const last = data.pop();
  if (last > 0) data.push(last - 1, 0xff);
  return data.map((byte) => `%${byte.toString(16).padStart(2, "0")}`).join("");
}

/** A browser takes . and .. for steps between folders, however they are encoded. */
const isRequestable = (name) => name !== "." && name !== "..";

/** A path below a collection. */
function pathOf(collection, item, rest = "") {
  if (!isRequestable(item)) throw new Error(`a browser cannot request the name ${item}; use raftctl`);
  return `v1/${collection}/${encodeURIComponent(item)}${rest}`;
}

const once = (target, event) => new Promise((resolve) => target.addEventListener(event, resolve, { once: true }));
const monotonicSeconds = () => performance.now() / 1000;
const pause = (seconds) => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

/** Returns a function that calls `action` at most once in SECONDS_BETWEEN_SLOW_READS, counted from now. */
function slowly(action) {
  let last = monotonicSeconds();
  return () => {
    if (monotonicSeconds() - last < SECONDS_BETWEEN_SLOW_READS) return;
    last = monotonicSeconds();
    action();
  };
}
