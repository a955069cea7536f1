// All that the store for the Claude Agent SDK holds for one user, who is a project key.

import { check, TEXT } from "../core/arguments.js";
import { checkOptions } from "../core/options.js";
import { percentEncoded } from "../core/wire.js";
import { titleOf } from "./transcript.js";

/** @typedef {{ sessionId: string, title: string | null, changedAt: Date | null }} ConversationInfo */
/** @typedef {import("../core/transport.js").CallOptions} CallOptions */

/** The conversations of one user. `RaftdSessionStore.user` returns it. Its writes do not use the store's lease. */
export class UserData {
  #client;
  #prefix;
  #nameOf;

  /**
   * @param {import("../client/client.js").Client} client @param {string} prefix That of the user's logs and leases.
   * @param {(sessionId: string) => string} nameOf The name of a conversation's main log.
   */
  constructor(client, prefix, nameOf) {
    this.#client = client;
    this.#prefix = prefix;
    this.#nameOf = nameOf;
  }

  /** The `--write` rules of a token that can use every method of the store for this user, and no other user. */
  get tokenRules() {
    const path = percentEncoded(this.#prefix).replaceAll("%2F", "/").replaceAll("*", "%2A");
    return [`sessions/${path}*`, `leases/${path}*`];
  }

  /**
   * Up to `limit` conversations (50 by default), most recently changed first. `after` is the `next` of the previous
   * page, which is null on the last one.
   * @param {CallOptions & { limit?: number, after?: string | null }} options
   * @returns {Promise<{ conversations: ConversationInfo[], next: string | null }>}
   */
  async conversations(options = {}) {
    checkOptions("UserData.conversations", options);
    const { limit = 50, signal } = options;
    /** @type {ConversationInfo[]} */
    const conversations = [];
    let next = options.after ?? null;
    do {
      const page = await this.#client._newestSessions(this.#prefix, limit - conversations.length, next, { signal });
      for (const { name, state, changedAt } of page.sessions) {
        const sessionId = sessionIdOf(this.#prefix, name);
        if (sessionId !== null) conversations.push({ sessionId, title: titleOf(state), changedAt });
      }
      next = page.next;
    } while (next !== null && conversations.length < limit);
    return { conversations, next };
  }

  /**
   * Up to `limit` entries (50 by default) that contain this text, ignoring case, from the most recently changed
   * conversation on. It is paged like `conversations`. Subagents are omitted. `match` is as in `searchSessions`.
   * @param {string} text
   * @param {CallOptions & { match?: import("../logs/search.js").MatchMode, limit?: number,
   *   after?: string | null }} options
   * @returns {Promise<{ matches: import("../logs/search.js").Match[], next: string | null }>}
   */
  async search(text, options = {}) {
    checkOptions("UserData.search", options);
    const { limit = 50 } = options;
    /** @type {import("../logs/search.js").Match[]} */
    const matches = [];
    let next = options.after ?? null;
    do {
      const page = await this.#client._searchPage(text, this.#prefix, limit - matches.length, next, options);
      for (const match of page.matches) {
        const session = sessionIdOf(this.#prefix, match.session);
        if (session !== null) matches.push({ ...match, session });
      }
      next = page.next;
    } while (next !== null && matches.length < limit);
    return { matches, next };
  }

  /**
   * Sets `title` in the log's state. Throws Conflict if the conversation does not exist.
   * @param {string} sessionId @param {string} title @param {import("../core/transport.js").RetriedOptions} options
   */
  async setTitle(sessionId, title, options = {}) {
    check("title", title, TEXT);
    await this.#client.session(this.#nameOf(sessionId)).write({
      set: { title },
      ifExists: true,
      ...checkOptions("UserData.setTitle", options),
    });
  }

  /**
   * Deletes the user's conversations with their subagents. After a failure, some may remain: call it again.
   * @param {import("../core/transport.js").RetriedOptions} options
   */
  async delete(options = {}) {
    await this.#client.deleteSessions(this.#prefix, checkOptions("UserData.delete", options));
  }
}

/**
 * Null for a log that is not the main one of a conversation.
 * @param {string} prefix That of the user's logs. @param {string} name
 */
export function sessionIdOf(prefix, name) {
  const id = /^([^/]*)\/$/.exec(name.slice(prefix.length))?.[1];
  return id === undefined ? null : decodeURIComponent(id);
}
