/* A store for @fastify/session. It imports no framework. */
import { checkText, type OptionChecks } from "@holdfast/environment/internal";
import { KeySpace } from "./key-space.ts";
import { OwnItems } from "./own-items.ts";
import { SessionCopies } from "./session-copies.ts";
import {
  answer,
  checkTtl,
  DEFAULT_TTL_MS,
  lifeOf,
  recordOf,
  recordTextOf,
  replaceGeneration,
  type StoreCallback,
  type StoredSession,
} from "./session-records.ts";
import { argumentsOf, type OtherOptions, type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

export type { StoreCallback, StoredSession };

/** Options of {@link HoldfastStore}. */
export interface HoldfastStoreOptions extends SourceOptions {
  /** Stores with different prefixes have separate sessions. Default "sess". */
  readonly prefix?: string | undefined;
  /** A session whose cookie has no expiry lives this long after it was last saved. Default one day. */
  readonly ttlMs?: number | undefined;
}

const OPTIONS: OptionChecks<HoldfastStoreOptions> = { ...SOURCE_OPTIONS, prefix: checkText, ttlMs: checkTtl };

/**
 * A session store that all processes share.
 *
 * @example
 * app.register(fastifySession, { secret, saveUninitialized: false, store: new HoldfastStore("./data") });
 */
export class HoldfastStore {
  readonly #items: OwnItems<string>;
  readonly #keys: KeySpace;
  readonly #ttlMs: number;
  readonly #copies: SessionCopies = new SessionCopies();

  constructor(options: HoldfastStoreOptions);
  constructor(source: Source, options?: OtherOptions<HoldfastStoreOptions>);
  constructor(first: Source | HoldfastStoreOptions, second?: OtherOptions<HoldfastStoreOptions>) {
    const {
      source,
      durability,
      dataset = "fastify-session",
      prefix = "sess",
      ttlMs = DEFAULT_TTL_MS,
    } = argumentsOf([first, second], OPTIONS);
    this.#keys = new KeySpace(prefix);
    this.#ttlMs = ttlMs;
    this.#items = new OwnItems({
      source,
      dataset,
      open: (db) => db.dataset(dataset, { encoding: "text", durability }),
    });
  }

  /** The session, or null. */
  get<Session = StoredSession>(
    id: string,
    callback?: StoreCallback<Session | null>,
  ): Promise<Session | null | undefined> {
    return answer(callback, async () => {
      const text = await this.#items.use((items) => items.get(this.#keys.itemKeyOf(id)));
      return text === undefined ? null : recordOf<Session>(text).session;
    });
  }

  /** Stores a new session. */
  set(id: string, session: StoredSession, callback?: StoreCallback): Promise<void> {
    return answer(callback, async () => {
      const [text, life] = [recordTextOf(id, session), lifeOf(session, this.#ttlMs)];
      await this.#copies.save(session, () =>
        this.#items.use((items) => items.put(this.#keys.itemKeyOf(id), text, life)),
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
    const replacement = { id, generation, session, ttlMs: this.#ttlMs, copies: this.#copies };
    return answer(callback, () => replaceGeneration(this.#items, this.#keys, replacement));
  }

  /** Ends a session. It need not exist. */
  destroy(id: string, callback?: StoreCallback): Promise<void> {
    return answer(callback, () => this.#items.use((items) => items.delete(this.#keys.itemKeyOf(id))));
  }

  /** Waits for running calls, and closes the database if the store opened it. A process may also exit without calling it. */
  close(): Promise<void> {
    return this.#items.close();
  }
}

/** @alias */
export default HoldfastStore;
