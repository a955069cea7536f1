// A worker of a job queue. It keeps the board current, and executes what the scheduler decides.

import { Compacted, Forbidden, InvalidRequest, RaftdError, Unauthorized, WrongAddress } from "./errors.js";
import { wallTime } from "./queue-layout.js";
import { LeasePool } from "./queue-leases.js";
import { handedBack } from "./queue-outcomes.js";
import { JobRunner, RETRY_SECONDS, TICK_SECONDS } from "./queue-runner.js";
import { Scheduler } from "./queue-scheduler.js";
import { warn } from "./runtime.js";
import { Deadline, onAbort, sleep } from "./time.js";

/** How long a stopping worker waits for handlers that it has aborted. */
const CLEANUP_SECONDS = 1;
/** After an outage, other workers get this long to register again before their jobs count as orphans. */
const REJOIN_SECONDS = 2;
const MISCONFIGURED = [Unauthorized, Forbidden, WrongAddress, InvalidRequest];

/** Runs the action after the promises that are ready, so that it sees all changes of one write. */
const soon = (/** @type {() => void} */ action) => (Reflect.get(globalThis, "setImmediate") ?? setTimeout)(action);
const clock = () => performance.now() / 1000;

export class Worker {
  #client;
  #layout;
  #context;
  /** @type {Set<JobRunner>} */
  #runners = new Set();
  /** @type {import("./lease.js").Lease | undefined} The lease of the key that shows this worker to the others. */
  #presence;
  /** @type {import("./wire.js").Integer} The revision of that key. */
  #registeredAt = Infinity;
  /** @type {Set<string>} The kinds of background work in progress. */
  #busy = new Set();
  #nextTick = -Infinity;
  /** @type {(() => void) | undefined} Ends the present wait for news. */
  #wake;
  /** Once the cluster has accepted this worker, it outlasts errors such as an expired token. */
  #hasWorked = false;
  #closing = new AbortController();
  /** @type {{ error: unknown } | undefined} */
  #failure;

  /**
   * @param {import("./transport.js").Transport} transport @param {import("./client.js").Client} client
   * @param {import("./queue-layout.js").Layout} layout @param {string} name
   * @param {Omit<import("./queue-runner.js").Context, "leases" | "scheduler">} parts
   */
  constructor(transport, client, layout, name, parts) {
    this.#client = client;
    this.#layout = layout;
    const leases = new LeasePool(transport, `${layout.root}${name}/`, parts.settings.leaseTtl);
    this.#context = { ...parts, leases, scheduler: new Scheduler(layout, name, parts.settings) };
  }

  /** @param {AbortSignal} [signal] */
  async work(signal) {
    const { scheduler } = this.#context;
    const unsubscribe = onAbort(signal, () => {
      scheduler.isStopping = true;
      this.#notify();
    });
    try {
      await this.#schedule(() => this.#failure || signal?.aborted);
    } finally {
      unsubscribe();
      scheduler.isStopping = true;
      await this.#shutDown();
    }
    if (this.#failure) throw this.#failure.error;
  }

  /** @param {() => unknown} isDone */
  async #schedule(isDone, seconds = Infinity) {
    for (const deadline = new Deadline(seconds); !isDone() && deadline.left > 0;) {
      this.#dispatch();
      await new Promise((resolve) => {
        const timer = setTimeout(() => this.#notify(), 1000 * Math.min(deadline.left, TICK_SECONDS));
        this.#wake = () => {
          clearTimeout(timer);
          soon(() => resolve(undefined));
        };
      });
    }
  }

  #notify() {
    this.#wake?.();
    this.#wake = undefined;
  }

  #dispatch() {
    const { scheduler, leases, store } = this.#context;
    const { board } = scheduler;
    const now = clock();
    this.#start("watch", () => this.#follow());
    const isRegistered = this.#presence?.isHeld;
    if (!isRegistered || (board.revision >= this.#registeredAt && !board.workers.has(scheduler.worker))) {
      if (scheduler.runs.size > 0 || !scheduler.isStopping) this.#start("register", () => this.#register());
    } else if (board.workers.has(scheduler.worker)) {
      for (const run of scheduler.newRuns(now, wallTime())) this.#run(run);
      const slots = this.#busy.has("offer") ? [] : scheduler.slotChanges();
      if (slots.length > 0) this.#start("offer", () => this.#offer(slots));
      // With a spare lease, one write starts the next job.
      if (scheduler.runs.size === 0 && !scheduler.isStopping && !leases.hasSpare) {
        this.#start("prefetch", async () => leases.giveBack(await leases.acquire()));
      }
    }
    if (now < this.#nextTick || !isRegistered || scheduler.isStopping) return;
    this.#nextTick = now + TICK_SECONDS;
    const cleanups = scheduler.cleanups(now, wallTime());
    if (cleanups.length === 0) return;
    this.#start("clean up", async () => {
      for (const task of cleanups) await store.cleanUp(task);
    });
  }

  /**
   * Unless such work is in progress.
   * @param {string} kind @param {() => Promise<void>} work
   */
  async #start(kind, work) {
    if (this.#busy.has(kind)) return;
    this.#busy.add(kind);
    await this.#reporting(work);
    this.#busy.delete(kind);
    this.#notify();
  }

  /**
   * Pauses after an error, since the next dispatch repeats the work.
   * @param {() => Promise<void>} work
   */
  async #reporting(work) {
    try {
      await work();
    } catch (error) {
      if (this.#closing.signal.aborted) return;
      const isMisconfigured = !this.#hasWorked && MISCONFIGURED.some((kind) => error instanceof kind);
      if (!(error instanceof RaftdError) || isMisconfigured) this.#failure ??= { error };
      else warn(`queue ${this.#layout.name}: the worker will retry: ${error.message}`);
      await sleep(RETRY_SECONDS, this.#closing.signal);
    }
  }

  /** @param {import("./queue-scheduler.js").Run} run */
  async #run(run) {
    const runner = new JobRunner(this.#context, run);
    this.#runners.add(runner);
    await this.#reporting(() => runner.run());
    this.#runners.delete(runner);
    this.#context.scheduler.runs.delete(run.slot.key);
    this.#notify();
  }

  /** Pages are read between the changes, so each page is at least as new as the board. */
  async #follow() {
    const { store, scheduler } = this.#context;
    const { signal } = this.#closing;
    const board = await store.readBoard({ signal });
    const fill = async () => {
      for (const window of [board.ready, board.delayed]) if (window.needsPage) await store.extend(window, { signal });
      this.#notify();
    };
    await fill();
    scheduler.replaceBoard(board);
    const fromRevision = BigInt(board.revision) + 1n;
    try {
      for await (const change of this.#client.watch(this.#layout.live, { fromRevision, signal })) {
        board.apply(change);
        board.revision = change.revision;
        await fill();
      }
    } catch (error) {
      // The next dispatch reads the board again.
      if (!(error instanceof Compacted)) throw error;
    }
  }

  async #register() {
    const { leases, scheduler } = this.#context;
    const lease = await leases.acquire();
    try {
      this.#registeredAt = await this.#client.put(this.#layout.workers + scheduler.worker, "{}", { endsWith: lease });
    } catch (error) {
      leases.drop(lease);
      throw error;
    }
    if (this.#presence) {
      leases.drop(this.#presence);
      scheduler.recoversFrom = clock() + REJOIN_SECONDS;
    }
    this.#presence = lease;
  }

  /** @param {import("./queue-scheduler.js").SlotChange[]} slots */
  async #offer(slots) {
    let changedAt = /** @type {import("./wire.js").Integer} */ (0);
    try {
      const { revision, results } = await this.#client.transaction([], slots);
      this.#hasWorked = true;
      // The deletion of an absent key causes no change for the board to wait for.
      if (slots.some((slot, index) => "put" in slot || results[index])) changedAt = revision;
    } finally {
      for (const slot of slots) this.#context.scheduler.endWrite("put" in slot ? slot.put : slot.delete, changedAt);
    }
  }

  async #shutDown() {
    const { leases, settings } = this.#context;
    await this.#schedule(() => this.#runners.size === 0, settings.grace);
    for (const runner of this.#runners) runner.handBack();
    const isWriting = () => ["register", "offer", "prefetch"].some((kind) => this.#busy.has(kind));
    await this.#schedule(() => this.#runners.size === 0 && !isWriting(), CLEANUP_SECONDS);
    this.#closing.abort();
    await leases.close(await this.#leave().then(() => true, () => false));
  }

  /** Hands back the jobs whose handlers have not ended, and those whose claims had no response. */
  async #leave() {
    const { store, scheduler: { worker } } = this.#context;
    if (!this.#presence) return;
    await this.#client.deletePrefix(`${this.#layout.slots}${worker}/`);
    for (const entry of await store.running()) {
      if (entry.progress.worker === worker) await store.settle(entry, null, handedBack(entry.progress));
    }
  }
}
