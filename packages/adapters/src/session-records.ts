/* Code shared by the stores for express-session and @fastify/session. Each session is one item, which expires with its cookie. */
import { callbackify } from "node:util";
import { checkText, numberIn, type OptionChecks } from "@holdfast/environment/internal";
import { encodeUserJson } from "@holdfast/datasets/internal";
import type { Transaction } from "@holdfast/database";
import { KeySpace } from "./key-space.ts";
import { OwnItems } from "./own-items.ts";
import { SessionCopies } from "./session-copies.ts";
import { type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

/** A Node.js-style callback. Without one, a method returns a promise of the result. */
export type StoreCallback<T = void> = (error: unknown, result?: T) => void;

/** The fields of a session that a store reads. */
export interface StoredSession {
  /** `expires` is a Date, its text, or one of null, undefined and false for a cookie that does not expire. */
  readonly cookie?: { readonly expires?: Date | string | false | null | undefined } | undefined;
}

/** The options of both stores, each of which documents them. */
interface SessionOptions extends SourceOptions {
  readonly prefix?: string | undefined;
  readonly ttlMs?: number | undefined;
}

const DAY_MS = 86_400_000;

/** The checks of {@link SessionOptions}. The longest TTL is a century, so that the expiry fits into a `Date`. */
export const SESSION_OPTIONS: OptionChecks<SessionOptions> = {
  ...SOURCE_OPTIONS,
  prefix: checkText,
  ttlMs: numberIn(1, 100 * 365 * DAY_MS),
};

/** Where @fastify/session keeps the generation of a session. */
const METADATA = "__fastifySessionMetadata";

type Generated = (StoredSession & { readonly [METADATA]?: { readonly generation?: string } }) | null;

/** The value of a session's item. */
export function recordTextOf(id: string, session: StoredSession): string {
  return `{"id":${JSON.stringify(id)},"session":${encodeUserJson("session", session)}}`;
}

/** Parses the value of a session's item. */
export function recordOf<Session>(text: string): { readonly id: string; readonly session: Session } {
  // Only these stores write to their datasets.
  return JSON.parse(text) as { id: string; session: Session };
}

/** The sessions of one store. */
export class Sessions {
  readonly items: OwnItems<string>;
  readonly keys: KeySpace;
  readonly copies: SessionCopies = new SessionCopies();
  readonly #ttlMs: number;

  constructor(framework: string, options: SessionOptions & { readonly source: Source }) {
    const { source, durability, dataset = framework, prefix = "sess", ttlMs = DAY_MS } = options;
    this.keys = new KeySpace(prefix);
    this.#ttlMs = ttlMs;
    this.items = new OwnItems({
      source,
      dataset,
      open: (db) => db.dataset(dataset, { encoding: "text", durability }),
    });
  }

  /** The lifetime of a session's item. */
  lifeOf({ cookie }: StoredSession): { readonly expiresAtMs: number } | { readonly expiresMs: number } {
    const endMs = cookie?.expires ? new Date(cookie.expires).getTime() : Number.NaN;
    return Number.isNaN(endMs) ? { expiresMs: this.#ttlMs } : { expiresAtMs: Math.max(0, endMs) };
  }

  async get<Session>(id: string): Promise<Session | null> {
    const text = await this.items.use((items) => items.get(this.keys.itemKeyOf(id)));
    return text === undefined ? null : recordOf<Session>(text).session;
  }

  delete(id: string): Promise<void> {
    return this.items.use((items) => items.delete(this.keys.itemKeyOf(id)));
  }

  /**
   * `compareAndSet` of @fastify/session. Of a copy that its request has not changed, only the cookie is stored.
   *
   * @throws an Error with the code `ENOENT` if the stored session is gone, or does not have this generation.
   */
  async replace(id: string, generation: string, session: StoredSession): Promise<void> {
    const [key, text, life] = [this.keys.itemKeyOf(id), recordTextOf(id, session), this.lifeOf(session)];
    const copy = recordOf<Generated>(text).session;
    const replace = async (
      item: Transaction<string>,
      { isChanged }: { readonly isChanged: boolean },
    ): Promise<boolean> => {
      const found = await item.get(key);
      if (found === undefined) return false;
      const stored = recordOf<Generated>(found).session;
      if (generationOf(stored, id) !== generation) return false;
      // A regenerated session counts as unchanged for the middleware, but must replace the stored one.
      const isTouch = !isChanged && generationOf(copy, id) === generation;
      item.put(
        key,
        isTouch ? JSON.stringify({ id, session: { ...stored, cookie: copy?.cookie } }) : text,
        life,
      );
      return true;
    };
    const isReplaced = await this.copies.save(session, (state) =>
      this.items.use((items) =>
        items.update(key, (item) => replace(item, state), { sizeBytes: text.length }),
      ),
    );
    if (!isReplaced)
      throw Object.assign(new Error("the session has ended, or was regenerated"), { code: "ENOENT" });
  }
}

/**
 * Delivers the result of `work` to the callback, or else as a promise. A callback runs outside the promise, so its
 * exceptions are not taken for a failure of the store.
 */
export function answer<T>(
  callback: StoreCallback<T> | undefined,
  work: () => Promise<T>,
): Promise<T | undefined> {
  if (callback === undefined) return work();
  callbackify(work)(callback);
  return Promise.resolve(undefined);
}

function generationOf(session: Generated, id: string): string {
  return session?.[METADATA]?.generation ?? id;
}
