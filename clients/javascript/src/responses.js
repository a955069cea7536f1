// Whether a response is raftd's own, and about what the request named.

/** @typedef {import("./wire.js").Answer} Answer */
/** @typedef {{ kind: "key" | "session" | "heap" | "lease", name: string }} Resource */
/**
 * @typedef {"bytes" | "events" | string[]} Expectation The body of a successful response: a value or a heap, an event
 *   stream, or a JSON object with these members, of which the first is the payload.
 */
/**
 * @typedef {"genuine" | "plausible" | "foreign"} Origin A plausible response is accepted only from an address that is
 *   known to be a client port.
 */

/** Also as proxies change it when they compress: `W/"12"`, `"12-gzip"`. */
const REVISION_TAG = /^(W\/)?"\d+(\W+[a-z]+)?"$/;
/** Before 0.5, this text is all that distinguishes an unknown route from absence. */
const UNKNOWN_ROUTE = "there is nothing at this path";
/** That error lists the routes, so its length identifies it in a response to HEAD. */
const SHORTEST_UNKNOWN_ROUTE_BYTES = 100;

/** @param {import("./transport.js").Request} request @param {Answer} answer @returns {Origin} */
export function originOf({ method = "GET", expects, about }, answer) {
  if (answer.status === 404) return originOfNotFound(method, about, answer);
  if (answer.status >= 400) return answer.code ? "genuine" : "plausible";
  // A browser hides a redirect behind status 0.
  if (answer.status < 200 || answer.status >= 300) return "foreign";
  const header = (/** @type {string} */ name) => answer.headers.get(name) ?? "";
  if (expects === "events") return header("Content-Type").startsWith("text/event-stream") ? "genuine" : "foreign";
  if (expects === "bytes") {
    if (!REVISION_TAG.test(header("ETag"))) return "foreign";
    const isValue = header("Content-Type") === "application/octet-stream" && header("Cache-Control") === "no-cache";
    return isValue || header("Repr-Digest") ? "genuine" : "plausible";
  }
  const { document } = answer;
  if (!expects.every((member) => document?.[member] !== undefined)) return "foreign";
  // Many APIs return an empty page such as {"results":[],"next":null}.
  return method === "GET" && isEmpty(document[expects[0]]) ? "plausible" : "genuine";
}

/** @param {string} method @param {Resource | undefined} about @param {Answer} answer @returns {Origin} */
function originOfNotFound(method, about, answer) {
  const absent = answer.headers.get("Raftd-Absent");
  if (about && absent !== null) return names(absent, about) ? "genuine" : "foreign";
  if (method === "HEAD") {
    const isShort = Number(answer.headers.get("Content-Length")) < SHORTEST_UNKNOWN_ROUTE_BYTES;
    return isShort && answer.headers.get("Content-Type")?.startsWith("application/json") ? "plausible" : "foreign";
  }
  const isAbsence = answer.code === "no_contents" ||
    (about && answer.code === "not_found" && !answer.failure.error.startsWith(UNKNOWN_ROUTE));
  return isAbsence ? "plausible" : "foreign";
}

/** @param {string} header `KIND NAME`, with the name percent-encoded. @param {Resource} resource */
function names(header, { kind, name }) {
  try {
    return decodeURIComponent(header) === `${kind} ${name}`;
  } catch {
    // The bytes are not UTF-8, so no string names them.
    return false;
  }
}

/** @param {unknown} payload */
function isEmpty(payload) {
  return typeof payload === "object" && Object.keys(payload ?? {}).length === 0;
}

/**
 * What an unexpected response says, for a message.
 * @param {Answer} answer
 */
export function describe({ status, headers, code, failure }) {
  const [absent, location] = [headers.get("Raftd-Absent"), headers.get("Location")];
  if (absent !== null) return `it is about ${absent}`;
  if (status === 0 || location) return `a redirect${location ? ` to ${location}` : ""}`;
  if (code && failure.error.startsWith(UNKNOWN_ROUTE)) return "HTTP status 404 for an unknown route";
  const text = String(failure.error).slice(0, 200);
  return status < 400 || text.startsWith("HTTP status") ? `HTTP status ${status}` : `HTTP status ${status}: ${text}`;
}
