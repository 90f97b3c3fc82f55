/* A store for @fastify/session. It imports no framework. */
import {
  answer,
  recordTextOf,
  SESSION_OPTIONS,
  Sessions,
  type StoreCallback,
  type StoredSession,
} from "./session-records.ts";
import { argumentsOf, type OtherOptions, type Source, type SourceOptions } from "./source.ts";

export type { StoreCallback, StoredSession };

/** Options of {@link HoldfastStore}. */
export interface HoldfastStoreOptions extends SourceOptions {
  /** Stores with different prefixes have separate sessions. Default "sess". */
  readonly prefix?: string | undefined;
  /** A session whose cookie has no expiry lives this long after it was last saved. Default one day. */
  readonly ttlMs?: number | undefined;
}

/**
 * A session store that all processes share.
 *
 * @example
 * app.register(fastifySession, { secret, saveUninitialized: false, store: new HoldfastStore("./data") });
 */
export class HoldfastStore {
  readonly #sessions: Sessions;

  constructor(options: HoldfastStoreOptions);
  constructor(source: Source, options?: OtherOptions<HoldfastStoreOptions>);
  constructor(first: Source | HoldfastStoreOptions, second?: OtherOptions<HoldfastStoreOptions>) {
    this.#sessions = new Sessions("fastify-session", argumentsOf([first, second], SESSION_OPTIONS));
  }

  /** The session, or null. */
  get<Session = StoredSession>(
    id: string,
    callback?: StoreCallback<Session | null>,
  ): Promise<Session | null | undefined> {
    return answer(callback, () => this.#sessions.get<Session>(id));
  }

  /** Stores a new session. */
  set(id: string, session: StoredSession, callback?: StoreCallback): Promise<void> {
    return answer(callback, async () => {
      const [text, life] = [recordTextOf(id, session), this.#sessions.lifeOf(session)];
      await this.#sessions.copies.save(session, () =>
        this.#sessions.items.use((items) => items.put(this.#sessions.keys.itemKeyOf(id), text, life)),
      );
    });
  }

  /** Replaces a session unless it was destroyed or regenerated, and fails with the code `ENOENT` otherwise. */
  compareAndSet(
    id: string,
    generation: string,
    session: StoredSession,
    callback?: StoreCallback,
  ): Promise<void> {
    return answer(callback, () => this.#sessions.replace(id, generation, session));
  }

  /** Ends a session. It need not exist. */
  destroy(id: string, callback?: StoreCallback): Promise<void> {
    return answer(callback, () => this.#sessions.delete(id));
  }

  /** Waits for running calls, and closes the database if the store opened it. A process may also exit without calling it. */
  close(): Promise<void> {
    return this.#sessions.items.close();
  }
}

/** @alias */
export default HoldfastStore;
