// A user's program. It is checked strictly against the installed package, and runs in Deno and in Chromium.

import { type Change, Client, type Entry, LeaseHeld } from "raftd";

export async function main(urls: string[], name: string): Promise<string> {
  const client = new Client(...urls, { timeout: 20 });
  const feed = await client.feed({ sessions: name }).start();
  const told: string[] = [];
  {
    await using lease = await client.lease(name, { owner: "worker-1", ttl: 15 });
    await client.lease(name).catch((error: unknown) => error instanceof LeaseHeld && told.push(error.owner));
    await client.heap(name).write(() => new Blob(["the state"]).stream(), { lease });
    await client.session(name).append("x = 1", name, { expectedIndex: 0, lease });
  }
  for await (const change of feed) {
    const heap = client.heap(entryOf(change)?.outputHeap ?? "none");
    told.push(await new Response(heap.stream({ start: 4 })).text());
    told.push(`${(await heap.info())?.digest?.length}`);
    break;
  }
  const reply = client.session(`${name}/reply`);
  const written: Promise<void> = reply.writer((writer) => writer.write("token"));
  for await (const { data } of reply.follow({ wait: 60 })) told.push(data);
  await written;
  await client.put(name, await client.holder(name) ? "held" : "free", { ifRevision: 0 });
  return [...told, (await client.get(name))?.text].join(" ");
}

function entryOf(change: Change): Entry | null {
  return change.type === "session_append" ? change.entry : null;
}

/** Never called: the types must refuse each of these. */
export async function mistakes(client: Client): Promise<void> {
  // @ts-expect-error: a value is text or bytes.
  await client.put("key", 7);
  // @ts-expect-error: the key may be missing.
  (await client.get("key")).text;
  // @ts-expect-error: the option has another name.
  await client.session("log").append("", "heap", { expected_index: 0 });
  // @ts-expect-error: a step needs a heap.
  await client.session("log").append("x = 1");
  // @ts-expect-error: an entry of appendNew has `data`.
  await client.session("log").appendNew([{ role: "user" }]);
  // @ts-expect-error: not every change has a key.
  for await (const change of client.feed()) change.key;
}
