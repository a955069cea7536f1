// Stands in for @anthropic-ai/claude-agent-sdk: the types that its documentation gives, and a scripted `query`.

type Key = { projectKey: string; sessionId: string; subpath?: string };
type Entry = { type: string; uuid?: string; timestamp?: string; [name: string]: unknown };
type Summary = { sessionId: string; mtime: number; data: Record<string, unknown> };

interface SessionStore {
  append(key: Key, entries: Entry[]): Promise<void>;
  load(key: Key): Promise<Entry[] | null>;
  listSessions?(projectKey: string): Promise<{ sessionId: string; mtime: number }[]>;
  listSessionSummaries?(projectKey: string): Promise<Summary[]>;
  delete?(key: Key): Promise<void>;
  listSubkeys?(key: { projectKey: string; sessionId: string }): Promise<string[]>;
}

interface Options {
  cwd: string;
  sessionStore: SessionStore;
  abortController?: AbortController;
  sessionId?: string;
  resume?: string;
}

export function foldSessionSummary(_: Summary | undefined, key: Key, entries: Entry[], options?: { mtime?: number }) {
  return { sessionId: key.sessionId, mtime: options?.mtime ?? 0, data: { last: entries.at(-1)?.type } };
}

export async function* query({ prompt, options }: { prompt: string; options: Options }) {
  const key = {
    projectKey: options.cwd.replace(/[^a-zA-Z0-9]/g, "-"),
    sessionId: options.resume ?? options.sessionId!,
  };
  const earlier = options.resume ? await options.sessionStore.load(key) : [];
  const result = `${earlier?.length} earlier entries`;
  const turn = Object.entries({ user: prompt, assistant: result });
  await options.sessionStore.append(key, turn.map(([type, text]) => ({ type, uuid: crypto.randomUUID(), text })));
  yield { type: "result", subtype: "success", result };
}
