/** A streamed reply in a conversation. Any process may start, stop or read it, and one at a time runs its job. */
export class Reply {
    /** @param {import("../core/transport.js").Transport} transport @param {ReplyLog} log */
    constructor(transport: import("../core/transport.js").Transport, log: ReplyLog);
    /**
     * Set it in the job to store this instead of an assistant's message with the text.
     * @type {unknown}
     */
    message: unknown;
    /** @type {string} */
    id: string;
    /** @type {string} The name of its log, and of its job's lease. */
    name: string;
    /**
     * Supersedes the conversation's open reply. Then one `Session.write` with these options stores the question, and makes
     * this reply the current one. A repeated call does nothing, until the reply's log expires `logTtl` seconds (3600) after
     * its last write. With `keepPartial`, a reply that does not complete is stored too, with its `status` and `reason`.
     * A reply that carries out a decision, such as an approval, is not superseded: this one's job begins after its end.
     * Readers fail a reply that has had no job for `timeout` seconds (60).
     * The same write queues `job`, from `Queue.job`. The reply then waits for as long as that job is queued, and an error
     * in `run` leaves it open for the next attempt, except ReplyError.
     * An adapter's reply takes only `job`, `keys`, `keepPartial`, these times, and the `ttl` of its pending messages.
     * @param {StartOptions} options
     */
    start(options?: StartOptions): Promise<void>;
    /**
     * Stops the reply, even if its job is dead or has not begun. Afterwards the job can store nothing, and its leases are
     * released. Returns false if the reply has ended in another way.
     * @param {string | null} [reason]
     */
    stop(reason?: string | null | undefined): Promise<boolean>;
    /**
     * Returns the status, and the text that is durable. `retrying` is present while an open reply's job has failed, and
     * the next attempt has written nothing yet.
     * @returns {Promise<Outcome & { text: string, retrying?: true }>}
     */
    read(): Promise<Outcome & {
        text: string;
        retrying?: true;
    }>;
    /**
     * Yields the body of a response for `EventSource`: text as `message` events, `activity`, `reset` after a takeover,
     * `retrying` with true or false after a failed attempt, and last `end` with the status and reason. It also ends after
     * `duration` seconds (20), and the browser reconnects. So a server that waits for its responses can shut down.
     * The format `ai-sdk` is the UI message stream of Vercel's AI SDK. It always begins at the start of the reply, has no
     * `duration` by default, and ends with an error if the reply is still open.
     * @param {string | null} [lastEventId] @param {EventOptions} options @returns {AsyncGenerator<string, void>}
     */
    events(lastEventId?: string | null | undefined, options?: EventOptions): AsyncGenerator<string, void>;
    /**
     * The `events` as the response to a request of a Fetch-style server.
     * @param {Request} request @param {EventOptions} options
     */
    response(request: Request, options?: EventOptions): Response;
    /**
     * Runs `body` as the reply's job, and returns its result. It discards a dead worker's text first, and stores the message
     * at the end. An error fails the reply, except LeaseLost and Unavailable: after those, run the job again. Throws
     * ReplyEnded if the reply has ended before, or is stopped, superseded or deleted meanwhile.
     * @template T @param {(reply: Reply) => T | Promise<T>} body @param {JobOptions} options @returns {Promise<T>}
     */
    run<T>(body: (reply: Reply) => T | Promise<T>, options?: JobOptions): Promise<T>;
    /** In the job: aborts when the reply is stopped or lost. Pass it to the model's request, and check it before a tool. */
    get signal(): AbortSignal;
    /** In the job: pass it as `lease` of other writes. They fail after a stop or a takeover. */
    get lease(): import("../leases/lease.js").Lease;
    /**
     * In the job: queues a piece of text, or any other JSON value as activity for the readers, who get NaN as null.
     * Throws TypeError or RangeError for what is not JSON, and InvalidRequest for a piece above the cluster's
     * `--max-append-size`. The job may catch these and continue.
     * @param {unknown} data
     */
    write(data: unknown): Promise<void>;
    /**
     * In the job: makes a stop or a newer reply release this lease too, such as that of `exclusive`.
     * @param {import("../leases/lease.js").Lease} lease
     */
    fence(lease: import("../leases/lease.js").Lease): Promise<void>;
    #private;
}
/** The replies of a conversation that an agent framework stores. An adapter returns it. */
export class Replies {
    /**
     * @param {import("../core/transport.js").Transport} transport @param {import("../logs/session.js").Session} chat
     * @param {string} conversation @param {number} [ttl] The one that the adapter's writes set.
     */
    constructor(transport: import("../core/transport.js").Transport, chat: import("../logs/session.js").Session, conversation: string, ttl?: number | undefined);
    /**
     * Like `Session.reply`, but the framework stores the messages.
     * @param {string} id
     */
    reply(id: string): Reply;
    /** Like `Session.currentReply`. */
    currentReply(): Promise<Reply | null>;
    /**
     * Returns the questions and incomplete texts that wait for Python's `stream_reply`, oldest first.
     * @returns {Promise<Record<string, any>[]>}
     */
    pending(): Promise<Record<string, any>[]>;
    #private;
}
export type Outcome = import("./log.js").Outcome;
export type NewEntry = import("../logs/entries.js").NewEntry;
export type Question = import("../logs/entries.js").Changes & {
    append?: (NewEntry | object)[];
};
export type StartOptions = Question & import("../core/transport.js").Guard & {
    ifExists?: boolean;
    keepPartial?: boolean;
    timeout?: number;
    logTtl?: number;
    job?: import("./new-job.js").NewJob | null;
};
export type JobOptions = {
    /**
     * A dead job is replaced after this time: 10 by default.
     */
    leaseTtl?: number | undefined;
    /**
     * Seconds to wait for another job of this reply, before LeaseHeld. No limit by default.
     */
    wait?: number | undefined;
    /**
     * Leaves the reply to a successor, for example at a shutdown.
     */
    signal?: AbortSignal | undefined;
};
export type EventOptions = {
    duration?: number;
    format?: "event-source" | "ai-sdk";
    signal?: AbortSignal;
};
import { ReplyLog } from "./log.js";
