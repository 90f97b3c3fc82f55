/*
 * The requests of a client from one report to the next. A new server or a lapse of the lease ends the round, and its answers are ignored.
 */
import type { Cancel } from "@holdfast/environment";
import {
  NAMED_LOCK_COMMANDS,
  NAMED_LOCK_LIMITS,
  NAMED_LOCK_REFUSALS,
  NamesRelease,
} from "@holdfast/lock-protocol/stable";
import type { Done, NamedLockClientOptions } from "./named-lock-options.ts";

/** Numbers from here on are errors of the session: the server has not seen the request. */
export const SESSION_ERRORS_MIN = 0xff00;

/** Pause before a request is repeated for which the session had no room. */
const RETRY_MS = 20;

/** Further releases are gathered, so that they do not fill the session. */
const RELEASES_IN_FLIGHT_MAX = 64;

/** One round. */
export class Round {
  readonly #options: NamedLockClientOptions;
  readonly #onNoLease: () => void;
  /** Unanswered requests, and pauses before their repetition. */
  readonly #pending: Set<Cancel> = new Set();
  readonly #gathered: { readonly ids: number[]; readonly done: PromiseWithResolvers<void> }[] = [];
  readonly #releasing: Set<PromiseWithResolvers<void>> = new Set();
  #isReported = false;

  constructor(options: NamedLockClientOptions, onNoLease: () => void) {
    this.#options = options;
    this.#onNoLease = onNoLease;
  }

  /** True once the server has accepted the report. Acquisitions and releases wait for that. */
  get isReported(): boolean {
    return this.#isReported;
  }

  /** The number of unanswered requests. */
  get pendingCount(): number {
    return this.#pending.size;
  }

  /** The server has accepted the report. */
  reported(): void {
    this.#isReported = true;
    this.#sendReleases();
  }

  /** Sends a request once. */
  call(command: number, body: Uint8Array, done: Done): void {
    const cancel = this.#options.call(command, body, (error, reply) => {
      if (!this.#pending.delete(cancel)) return;
      if (error === NAMED_LOCK_REFUSALS.noLease) this.#onNoLease();
      else done(error, reply);
    });
    this.#pending.add(cancel);
  }

  /** Sends a request until the server answers it. */
  insist(command: number, body: Uint8Array, done: Done): void {
    const { clock } = this.#options;
    this.call(command, body, (error, reply) => {
      if (error < SESSION_ERRORS_MIN) return done(error, reply);
      const cancel = clock.at(clock.now() + RETRY_MS, () => {
        this.#pending.delete(cancel);
        this.insist(command, body, done);
      });
      this.#pending.add(cancel);
    });
  }

  /** Ends an acquisition. It also resolves at the end of the round, because the next report omits the acquisition. */
  release(id: number): Promise<void> {
    let batch = this.#gathered.at(-1);
    if (batch === undefined || batch.ids.length === NAMED_LOCK_LIMITS.released) {
      batch = { ids: [], done: Promise.withResolvers() };
      this.#gathered.push(batch);
    }
    batch.ids.push(id);
    this.#sendReleases();
    return batch.done.promise;
  }

  /** Abandons all requests. */
  end(): void {
    for (const cancel of this.#pending) cancel();
    this.#pending.clear();
    for (const done of this.#releasing) done.resolve();
    for (const { done } of this.#gathered) done.resolve();
  }

  #sendReleases(): void {
    while (this.#isReported && this.#releasing.size < RELEASES_IN_FLIGHT_MAX) {
      const batch = this.#gathered.shift();
      if (batch === undefined) return;
      this.#releasing.add(batch.done);
      // A server refuses a release only if it refuses renewals too. The lease then frees the lock.
      this.insist(NAMED_LOCK_COMMANDS.releaseNames, NamesRelease.encode(batch), () => {
        this.#releasing.delete(batch.done);
        batch.done.resolve();
        this.#sendReleases();
      });
    }
  }
}
