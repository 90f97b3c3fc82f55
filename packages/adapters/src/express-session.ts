/*
 * A store for express-session: one item for each session, which expires with its cookie.
 *
 * The copy of a session that a request holds is as old as that request. So `touch` never writes its data, which would undo the changes of
 * other requests. For the same reason, `set` only touches if the request has not changed its copy. And it writes a changed copy only
 * while the session still exists, or it would revive a login that was destroyed.
 */
import { numberIn, type OptionChecks } from "@holdfast/environment/internal";
import { type SessionData, Store } from "express-session";
import type { AdapterItems, Transaction } from "@holdfast/database";
import { holdingAnswers, RunningRequests, type SessionRequest } from "./held-answers.ts";
import {
  answer,
  recordOf,
  recordTextOf,
  SESSION_OPTIONS,
  Sessions,
  type StoreCallback,
  type StoredSession,
} from "./session-records.ts";
import { argumentsOf, type OtherOptions, type Source, type SourceOptions } from "./source.ts";

/** Options of {@link HoldfastStore}. */
export interface HoldfastStoreOptions extends SourceOptions {
  /** Stores with different prefixes have separate sessions. Default "sess". */
  readonly prefix?: string | undefined;
  /** A session whose cookie has no expiry lives this long after its last request. Default one day. */
  readonly ttlMs?: number | undefined;
  /**
   * An unchanged session is written only if the request extends it by at least this time.
   * The default is a tenth of the session's lifetime, but at most a minute.
   */
  readonly touchAfterMs?: number | undefined;
}

export type { StoreCallback };

/** A session in a list. */
export type ListedSession = SessionData & { readonly id: string };

interface Settings {
  readonly text: string;
  readonly maxAgeMs: number;
}

/**
 * By default a stored session is not renewed at every request, so it may expire earlier than its cookie. This is the
 * greatest such difference.
 */
const MARGIN_MS_MAX = 60_000;
const MARGIN_SHARE = 1 / 10;

const OPTIONS: OptionChecks<HoldfastStoreOptions> = {
  ...SESSION_OPTIONS,
  touchAfterMs: numberIn(0, Infinity),
};

/**
 * A session store that all processes share.
 *
 * @example
 * app.use(session({ secret, resave: false, saveUninitialized: false, store: new HoldfastStore("./data") }));
 */
export class HoldfastStore extends Store {
  readonly #sessions: Sessions;
  readonly #touchAfterMs: number | undefined;
  /** The settings that each request's cookie had when its session was read or last saved. */
  readonly #readSettings: WeakMap<object, Settings> = new WeakMap();
  /** Maps each session object to the id under which it was loaded or saved. */
  readonly #storedIds: WeakMap<object, string> = new WeakMap();
  readonly #requests: RunningRequests = new RunningRequests();

  constructor(options: HoldfastStoreOptions);
  constructor(source: Source, options?: OtherOptions<HoldfastStoreOptions>);
  constructor(first: Source | HoldfastStoreOptions, second?: OtherOptions<HoldfastStoreOptions>) {
    super();
    const options = argumentsOf([first, second], OPTIONS);
    this.#touchAfterMs = options.touchAfterMs;
    this.#sessions = new Sessions("express-session", options);
  }

  /** The session, or null. */
  get(id: string, callback?: StoreCallback<SessionData | null>): Promise<SessionData | null | undefined> {
    return answer(callback, async () => {
      const session = await this.#sessions.get<SessionData>(id);
      if (typeof session === "object" && session !== null) this.#storedIds.set(session, id);
      return session;
    });
  }

  /** Replaces the whole session, or only touches it if its request has not changed it. A session that was destroyed or has expired since it was loaded is not stored again. */
  set(id: string, session: SessionData, callback?: StoreCallback): Promise<void> {
    return answer(callback, async () => {
      // A session object that the middleware has made refers to its HTTP request. Any other object is plain data that a
      // program stores itself, perhaps repeatedly, so it is not tied to a request or an id.
      const request = Reflect.get(Object(session), "req") as SessionRequest | undefined;
      const isOfRequest = request !== undefined && request?.session === session;
      if (isOfRequest) this.#requests.add(id, request);
      // A session that is refused fails its response as any other failed save does.
      const settings = await holdingAnswers(isOfRequest ? [request] : [], async () => {
        const text = recordTextOf(id, session);
        const life = this.#sessions.lifeOf(session);
        const key = this.#sessions.keys.itemKeyOf(id);
        const replace = async (item: Transaction<string>): Promise<void> => {
          if (await item.has(key)) item.put(key, text, life);
        };
        const isCopy = this.#storedIds.get(session) === id;
        const readSettings = this.#readSettings.get(session);
        const save = (
          items: AdapterItems<string>,
          { isChanged }: { readonly isChanged: boolean },
        ): Promise<void> => {
          if (!isCopy) return items.put(key, text, life);
          if (isChanged || readSettings === undefined)
            return items.update(key, replace, { sizeBytes: text.length });
          return this.#touch(items, id, session);
        };
        const savedSettings = settingsOf(session);
        await this.#sessions.copies.save(session, (copy) =>
          this.#sessions.items.use((items) => save(items, copy)),
        );
        return savedSettings;
      });
      if (isOfRequest) this.#storedIds.set(session, id);
      if (isOfRequest || this.#readSettings.has(session)) this.#readSettings.set(session, settings);
    });
  }

  /** For @fastify/session: replaces a session unless it was destroyed or regenerated, and fails with the code `ENOENT` otherwise. */
  compareAndSet(
    id: string,
    generation: string,
    session: StoredSession,
    callback?: StoreCallback,
  ): Promise<void> {
    return answer(callback, () => this.#sessions.replace(id, generation, session));
  }

  /** Updates the session's cookie and expiry, if the session exists. */
  override touch(id: string, session: SessionData, callback?: StoreCallback): Promise<void> {
    return answer(callback, () => this.#sessions.items.use((items) => this.#touch(items, id, session)));
  }

  /** Ends a session. It need not exist. */
  destroy(id: string, callback?: StoreCallback): Promise<void> {
    const remove = (): Promise<void> => this.#sessions.delete(id);
    return answer(callback, () => holdingAnswers(this.#requests.leaving(id), remove));
  }

  /** All sessions, each with its `id`. */
  override all(callback?: StoreCallback<ListedSession[]>): Promise<ListedSession[] | undefined> {
    return answer(callback, () =>
      this.#sessions.items.useInSteps(async (items) => {
        const sessions: ListedSession[] = [];
        for await (const { value } of items.scan({ prefix: this.#sessions.keys.prefix })) {
          const { id, session } = recordOf<SessionData>(value);
          sessions.push({ ...session, id });
        }
        return sessions;
      }),
    );
  }

  /** The number of sessions. */
  override length(callback?: StoreCallback<number>): Promise<number | undefined> {
    return answer(callback, () =>
      this.#sessions.items.use((items) => items.count({ prefix: this.#sessions.keys.prefix })),
    );
  }

  /** Ends all sessions. */
  override clear(callback?: StoreCallback): Promise<void> {
    return answer(callback, async () => {
      await this.#sessions.items.use((items) => items.deleteRange({ prefix: this.#sessions.keys.prefix }));
    });
  }

  /** Waits for running calls, and closes the database if the store opened it. A process may also exit without calling it. */
  close(): Promise<void> {
    return this.#sessions.items.close();
  }

  /** Called by the middleware with the result of `get`. */
  override createSession(...given: Parameters<Store["createSession"]>): ReturnType<Store["createSession"]> {
    const [request, data] = given;
    const session = super.createSession(...given);
    const id = this.#storedIds.get(data);
    if (id !== undefined) {
      this.#storedIds.set(session, id);
      this.#requests.add(id, request);
    }
    this.#readSettings.set(session, settingsOf(session));
    this.#sessions.copies.loaded(session);
    return session;
  }

  async #touch(items: AdapterItems<string>, id: string, session: SessionData): Promise<void> {
    const [key, life, settings] = [
      this.#sessions.keys.itemKeyOf(id),
      this.#sessions.lifeOf(session),
      settingsOf(session),
    ];
    const endMs = "expiresMs" in life ? items.wallMs() + life.expiresMs : life.expiresAtMs;
    const lifeMs = endMs - items.wallMs();
    const marginMs = this.#touchAfterMs ?? Math.min(MARGIN_MS_MAX, lifeMs * MARGIN_SHARE);
    await items.update(key, async (transaction) => {
      const text = await transaction.get(key);
      if (text === undefined) return;
      const stored = recordOf<SessionData>(text).session;
      const storedEndMs = (await transaction.lifetime(key))?.expiresAtMs ?? 0;
      // Whether `touch` must rewrite the stored session. If the cookie's settings, such as `maxAge`, equal the stored
      // ones, it must only if the expiry moves far enough. If they differ, it must only if this request has changed
      // them, so that another request's change is kept.
      const isDue = areSame(settings, settingsOf(stored))
        ? endMs - storedEndMs >= marginMs
        : !areSame(settings, this.#readSettings.get(session));
      const touched = { id, session: { ...stored, cookie: session.cookie } };
      if (isDue) transaction.put(key, JSON.stringify(touched), { expiresAtMs: endMs });
    });
  }
}

/** @alias */
export default HoldfastStore;

/** Serializes the settings of a cookie, without its expiry. The middleware's object and its JSON give the same text. */
function settingsOf({ cookie }: Partial<SessionData>): Settings {
  const text = JSON.stringify(cookie ?? {}, (name, value: unknown) =>
    name === "expires" || name === "originalMaxAge" ? undefined : value,
  );
  const maxAgeMs = cookie?.originalMaxAge;
  // The text begins with whether the cookie has a `maxAge`. That distinguishes a cookie without one from a cookie with
  // `maxAge` 0, which ends the session.
  return { text: `${typeof maxAgeMs === "number"} ${text}`, maxAgeMs: maxAgeMs ?? 0 };
}

/**
 * True if two cookies have the same settings. Their `maxAge` may differ by under a second, the resolution of cookies:
 * the middleware recomputes it from two clock readings, so it shrinks slightly.
 */
function areSame(one: Settings, other: Settings | undefined): boolean {
  return one.text === other?.text && Math.abs(one.maxAgeMs - other.maxAgeMs) < 1000;
}
