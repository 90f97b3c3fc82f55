/* Code shared by the stores for express-session and @fastify/session. Each session is one item, which expires with its cookie. */
import { callbackify } from "node:util";
import { type Check, numberIn } from "@holdfast/environment/internal";
import { encodeUserJson } from "@holdfast/datasets/internal";
import type { Transaction } from "@holdfast/database";
import type { KeySpace } from "./key-space.ts";
import type { OwnItems } from "./own-items.ts";
import type { SessionCopies } from "./session-copies.ts";

/** A Node.js-style callback. Without one, a method returns a promise of the result. */
export type StoreCallback<T = void> = (error: unknown, result?: T) => void;

/** The fields of a session that a store reads. */
export interface StoredSession {
  /** `expires` is a Date, its text, or one of null, undefined and false for a cookie that does not expire. */
  readonly cookie?: { readonly expires?: Date | string | false | null | undefined } | undefined;
}

/** The TTL of a session whose cookie has no expiry: one day. */
export const DEFAULT_TTL_MS = 86_400_000;

/** Checks a session's TTL. The maximum is a century, so that the expiry fits into a `Date`. */
export const checkTtl: Check = numberIn(1, 100 * 365 * DEFAULT_TTL_MS);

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

/** The lifetime of a session's item. */
export function lifeOf(
  { cookie }: StoredSession,
  ttlMs: number,
): { readonly expiresAtMs: number } | { readonly expiresMs: number } {
  const endMs = cookie?.expires ? new Date(cookie.expires).getTime() : Number.NaN;
  return Number.isNaN(endMs) ? { expiresMs: ttlMs } : { expiresAtMs: Math.max(0, endMs) };
}

/** The arguments of `compareAndSet`: the new session, and the generation that the stored one must have. */
export interface Replacement {
  readonly id: string;
  readonly generation: string;
  readonly session: StoredSession;
  readonly ttlMs: number;
  readonly copies: SessionCopies;
}

/**
 * `compareAndSet` of @fastify/session. Of a copy that its request has not changed, only the cookie is stored.
 *
 * @throws an Error with the code `ENOENT` if the session was destroyed or regenerated.
 */
export async function replaceGeneration(
  own: OwnItems<string>,
  keys: KeySpace,
  { id, generation, session, ttlMs, copies }: Replacement,
): Promise<void> {
  const [key, text, life] = [keys.itemKeyOf(id), recordTextOf(id, session), lifeOf(session, ttlMs)];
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
  const isReplaced = await copies.save(session, (state) =>
    own.use((items) => items.update(key, (item) => replace(item, state), { sizeBytes: text.length })),
  );
  if (!isReplaced)
    throw Object.assign(new Error("the session has ended, or was regenerated"), { code: "ENOENT" });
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
