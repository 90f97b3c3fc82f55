/* Tells whether a request has changed its copy of a session. The cookie does not count, because each request moves its expiry. */

/** The copies of sessions that one store has handed out or saved. */
export class SessionCopies {
  /** The data that each copy had when it was loaded or last saved. Undefined after a save that has failed. */
  readonly #known: WeakMap<object, string | undefined> = new WeakMap();

  /** Notes the data with which a copy was loaded. */
  loaded(session: object): void {
    this.#known.set(session, dataOf(session));
  }

  /** Runs a save, and tells it whether the copy's data has changed since it was loaded or last saved. */
  async save<R>(session: object, write: (copy: { readonly isChanged: boolean }) => Promise<R>): Promise<R> {
    const data = dataOf(session);
    const isChanged = this.#known.has(session) ? this.#known.get(session) !== data : isModified(session);
    this.#known.set(session, data);
    try {
      return await write({ isChanged });
    } catch (error) {
      this.#known.set(session, undefined);
      throw error;
    }
  }
}

function dataOf(session: object): string {
  return JSON.stringify({ ...session, cookie: undefined });
}

/**
 * @fastify/session makes its copies without the store, so it is asked at the first save. Later its answer would miss a change that was
 * made while a save was in flight.
 */
function isModified(session: object): boolean {
  const ask: unknown = Reflect.get(session, "isModified");
  return typeof ask !== "function" || Reflect.apply(ask, session, []) !== false;
}
