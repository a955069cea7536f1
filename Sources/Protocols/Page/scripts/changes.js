// Watches and event streams.

/** Reads a list again whenever something that it shows has changed, at most every 2 s. The stream begins first, so that
    no change falls between the two. */
async function follow(list, scope, signal) {
  while (!signal.aborted) {
    if (document.hidden) await once(document, "visibilitychange");
    try {
      if (reach === "latest") await change(scope, signal, () => list.refresh());
    } catch (failure) {
      // A token may read and not watch. All else passes: the node is gone, or the tab was hidden.
      if (failure.status === 403 && !scope.includes("&sessions=")) return;
      // It may still watch the keys of LangGraph threads.
      if (failure.status === 403) [scope] = scope.split("&sessions=");
    }
    await pause(SECONDS_BETWEEN_REFRESHES);
  }
}

/** Returns after the first change, or when the node ends the stream. */
async function change(scope, signal, begun) {
  for await (const { event } of serverEvents(`v1/watch?${scope}`, signal, begun)) {
    if (event && event !== "progress") return;
  }
}

/** The `{ event, data }` of a stream. Throws when the tab is hidden: a browser has six connections for a node, and each
    stream takes one. It is read by `fetch`, since an EventSource could not send the token. */
async function* serverEvents(path, signal, begun) {
  const stop = new AbortController();
  document.addEventListener("visibilitychange", () => stop.abort(), { signal: stop.signal });
  try {
    const response = await request(path, AbortSignal.any([signal, stop.signal]));
    begun?.();
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = "", fields = [], piece; !(piece = await reader.read()).done;) {
      const lines = piece.value.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop();
      for (const line of lines) {
        if (line) fields.push(line.split(/: ?(.*)/s));
        else yield Object.fromEntries(fields.splice(0));
      }
    }
  } finally {
    stop.abort();
  }
}
