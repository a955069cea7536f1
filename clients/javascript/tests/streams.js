// What the tests of followers and writers share.

import { request as forward } from "node:http";
import { buffer } from "node:stream/consumers";
import { pass, serve } from "./cluster.js";

export const range = (count) => [...Array(count).keys()];
export const dataOf = (entries) => entries.map(({ data }) => data);
export const stored = async (log) => dataOf((await log.read()).entries);

/** Follows in the background. `end` resolves to the name of the error, or to "complete". */
export function reading(follower) {
  const reader = { seen: [] };
  const read = async () => {
    for await (const { data } of follower) reader.seen.push(data);
    return "complete";
  };
  reader.end = read().catch((error) => (reader.error = error).name);
  return reader;
}

/**
 * A proxy that gives each write of a log to `handle({ json, headers, send })`. That returns the result of `send()` to
 * pass the response on, or nothing to break the connection.
 */
export function intercepting(url, handle) {
  return serve(async (request, response) => {
    const { method, headers } = request;
    const body = await buffer(request);
    const send = (content = body) =>
      new Promise((resolve) => forward(url + request.url, { method, headers }, resolve).end(content));
    const isLogWrite = method === "POST" && request.url.startsWith("/v1/sessions/");
    const answer = await (isLogWrite ? handle({ json: JSON.parse(body), headers, send }) : send());
    if (answer) pass(request, response, answer);
    else response.destroy();
  });
}
