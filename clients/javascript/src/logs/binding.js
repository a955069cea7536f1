// The writes of a log's bound writer. Each is applied once, and none creates the log again.

import { Conflict, LeaseLost, LogHasWriter, LogReset, Unavailable } from "../base/errors.js";
import { logAbsent, stopped } from "../core/refusals.js";
import { ifRevision, segment } from "../core/wire.js";
import { isMismatch, retryOnMismatch } from "./conversation.js";
import { writeBody } from "./entries.js";

/** @typedef {import("./entries.js").EncodedEntry} EncodedEntry */
/** @typedef {import("../core/transport.js").Request} Request */
/** @typedef {import("../base/json.js").Integer} Integer */

const DEFAULT_TTL_SECONDS = 3600;

/** Takes one call at a time, and none after a failure whose outcome is unknown. */
export class Binding {
  /** @type {{ revision: Integer, epoch: Integer, nextIndex: number }} */
  head = { revision: 0, epoch: 0, nextIndex: 0 };
  #transport;
  #log;
  #signal;

  /**
   * @param {import("../core/transport.js").Transport} transport @param {import("./session.js").Session} log
   * @param {import("../leases/lease.js").Lease} lease @param {AbortSignal} signal
   */
  constructor(transport, log, lease, signal) {
    this.#transport = transport;
    this.#log = log;
    this.#signal = signal;
    this.lease = lease;
    this.subject = `write to session ${log.name}`;
  }

  /**
   * Returns the log's TTL. Without `ttl`, a new log gets the default, and an existing one keeps its own.
   * @param {number | null | undefined} ttl @param {boolean} takeOver @param {boolean} ifExists
   */
  bind(ttl, takeOver, ifExists) {
    const attempt = async () => {
      const info = await this.#log.info({ signal: this.#signal });
      if (!info && ifExists) throw logAbsent(`${this.subject}: it does not exist.`, "not_found");
      if (info?.closed?.stopped) throw stopped(this.subject, info.closed.reason);
      if (info?.writer && !takeOver) {
        const message = `${this.subject}: another writer has begun it. Pass takeOver to continue its work.`;
        throw new LogHasWriter(message, { code: "log_has_writer" });
      }
      this.head = info ?? { revision: 0, epoch: 0, nextIndex: 0 };
      const given = ttl === undefined && !info ? DEFAULT_TTL_SECONDS : ttl;
      await this.#send(writeBody([], { ttl: given }, { writer: true }), this.#keyed(this.lease));
      return given === undefined ? info?.ttl : given;
    };
    return retryOnMismatch(attempt, this.#signal);
  }

  /**
   * Sends no idempotency key, since many writers would fill the cluster's table of them. `If-Match` admits one attempt.
   * @param {EncodedEntry[]} entries
   */
  append(entries) {
    return this.#write(entries, {}, (request) =>
      this.lease._guard((guard) => {
        const headers = { ...request.headers, ...guard };
        return this.#transport.call({ ...request, headers, isWrite: true }, { signal: this.#signal });
      }));
  }

  /** Restarts the log's TTL, and throws if it was stopped. It changes nothing, so an unknown outcome is harmless. */
  async renew() {
    try {
      await this.append([]);
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
    }
  }

  /** @param {number} index */
  truncate(index) {
    return this.#write([], { truncate: index }, this.#keyed(this.lease));
  }

  /** @param {Record<string, unknown>} state */
  set(state) {
    return this.#write([], { set: state }, this.#keyed(this.lease));
  }

  /** @param {EncodedEntry[]} entries @param {string} [reason] */
  close(entries, reason) {
    return this.#write(entries, { close: { reason } }, this.#keyed(this.lease.ending));
  }

  /** @param {import("../core/transport.js").Claim} lease @returns {Sender} */
  #keyed(lease) {
    return (request) => this.#transport.write(request, { lease, signal: this.#signal });
  }

  /** @param {EncodedEntry[]} entries @param {object} members @param {Sender} sender */
  #write(entries, members, sender) {
    const body = writeBody(entries, {}, { ...members, writer: true });
    const attempt = () =>
      this.#send(body, sender).catch(async (error) => {
        if (!(error instanceof Conflict)) throw error;
        if (!await this.#hasLanded(entries.length) || !isMismatch(error)) throw error;
      });
    return retryOnMismatch(attempt, this.#signal);
  }

  /** @param {Uint8Array} body @param {Sender} sender */
  async #send(body, sender) {
    const { json } = await sender({
      subject: this.subject,
      method: "POST",
      path: `/v1/sessions/${segment(this.#log.name)}`,
      expects: ["next_index", "revision", "epoch"],
      headers: { ...ifRevision(this.head.revision), "Content-Type": "application/json" },
      body,
    });
    this.head = { revision: json.revision, epoch: json.epoch, nextIndex: json.next_index };
  }

  /**
   * After a conflict: whether an earlier attempt has appended the entries. If not, none can, as the revision has changed.
   * Throws if the log is no longer this writer's.
   * @param {number} count
   */
  async #hasLanded(count) {
    const { subject, head } = this;
    const info = await this.#log.info({ signal: this.#signal });
    if (!info) throw logAbsent(`${subject}: it was deleted or has expired. Stop the work.`, "not_found");
    if (info.closed?.stopped) throw stopped(subject, info.closed.reason);
    const added = info.nextIndex - head.nextIndex;
    if (info.epoch === head.epoch && info.writer?.token !== this.lease.token) {
      throw new LeaseLost(`${subject}: it is no longer bound to this writer. Stop the work.`, { code: "lease_lost" });
    }
    if (info.epoch !== head.epoch || (added !== 0 && added !== count)) {
      const reset = new LogReset(`${subject}: its entries were replaced. Stop the work.`, { code: "log_reset" });
      throw Object.assign(reset, { revision: info.revision });
    }
    this.head = info;
    return added > 0;
  }
}

/** @typedef {(request: Request) => Promise<import("../core/wire.js").Answer>} Sender */
