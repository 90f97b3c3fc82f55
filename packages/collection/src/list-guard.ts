/*
 * Keeps an open handle to the rule of its list of migrations. Each call reads the collection's edition, a short item
 * that changes whenever a migration begins or ends. Only a new edition makes it compare the list with the data.
 */
import { Buffer } from "node:buffer";
import { andThen, type MaybePromise } from "@holdfast/environment/internal";
import { EDITION } from "./layout.ts";
import { checkFinished, type Migration, pendingOf, readBegun } from "./migration-list.ts";
import type { QueryReads, ReadAccess, Reads, Subject, WriteAccess } from "./ports.ts";

const NO_EDITION = new Uint8Array(0);

/** Runs a read and its check as one call, so that `close` waits for both. The check must not see an older state than the read. */
export type CheckedRead = <R>(read: () => Promise<R>, check: (items: Reads) => Promise<void>) => Promise<R>;

/** The check of one handle, which its transactions share. */
export class ListGuard {
  readonly #subject: Subject;
  readonly #list: readonly Migration[];
  /** The last edition that agreed with the list. */
  #agreed: Uint8Array | undefined;

  constructor(subject: Subject, list: readonly Migration[]) {
    this.#subject = subject;
    this.#list = list;
  }

  /** A guard for a snapshot, which may be from before the listed migrations. */
  ofPast(): ListGuard {
    return new ListGuard(
      this.#subject,
      this.#list.map(({ name }) => ({ name, upcoming: true })),
    );
  }

  /** @throws {@link MigrationListError}, {@link MigrationPendingError} */
  check(items: QueryReads): MaybePromise<void> {
    return andThen(items.get(EDITION), (edition) => this.#see(items, edition));
  }

  /** An access whose reads are checked. @param run - Needed unless all reads see one state, as in a snapshot or a transaction. */
  reading<Access extends ReadAccess>(access: Access, run?: CheckedRead): Access {
    const { query, takeMoment, attempt } = access;
    const together =
      (items: Reads): CheckedRead =>
      async (read, check) =>
        // The calls of a transaction exclude each other, so its check must be a part of the call.
        (await Promise.all([read(), attempt === undefined ? access.read(check) : check(items)]))[0];
    const own: Partial<ReadAccess> = {
      direct: (body) => access.direct((items) => body(this.#checkedReads(items, run ?? together(items)))),
      loosely: (body, options) => access.loosely(async (items) => await this.#before(body)(items), options),
      read: (body, options) => access.read(this.#before(body), options),
      ...(query && { query: (body, options) => query(this.#before(body), options) }),
      takeMoment:
        takeMoment &&
        (async (options) => {
          const moment = await takeMoment(options);
          return {
            read: (body, ofRead) => moment.read(this.#before(body), ofRead),
            release: () => moment.release(),
          };
        }),
    };
    return { ...access, ...own };
  }

  /** An access whose reads and writes are checked. A write conflicts with a migration that begins before its commit. */
  writing<Access extends WriteAccess>(access: Access, run?: CheckedRead): Access {
    const own: Partial<WriteAccess> = {
      write: (body, plan) => access.write((items) => Promise.resolve(this.#before(body)(items)), plan),
      inSteps: (work, range) =>
        access.inSteps((transact) => work((body, options) => transact(this.#before(body), options)), range),
    };
    return { ...this.reading(access, run), ...own };
  }

  #before<Items extends QueryReads, R>(
    body: (items: Items) => MaybePromise<R>,
  ): (items: Items) => MaybePromise<R> {
    return (items) => andThen(this.check(items), () => body(items));
  }

  #see(items: QueryReads, edition: Uint8Array = NO_EDITION): MaybePromise<void> {
    if (this.#agreed !== undefined && Buffer.compare(edition, this.#agreed) === 0) return undefined;
    const own = Uint8Array.from(edition);
    return andThen(readBegun(items), (begun) => {
      checkFinished(this.#subject, pendingOf(this.#subject, this.#list, begun));
      this.#agreed = own;
    });
  }

  /**
   * Reads that share no moment. A migration changes the edition no later than its first record, so the edition is read
   * together with the records, or after them.
   */
  #checkedReads(items: Reads, run: CheckedRead): Reads {
    const checked = <R>(read: () => Promise<R>): Promise<R> =>
      run(read, async (later) => await this.check(later));
    const getMany: Reads["getMany"] = async (keys, options) => {
      if (this.#agreed === undefined) return await checked(() => items.getMany(keys, options));
      const values = await items.getMany([...keys, EDITION], options);
      const seen = this.#see(items, values.pop());
      if (seen !== undefined) await seen;
      return values;
    };
    return {
      getMany,
      get: (key, options) => getMany([key], options).then(([value]) => value),
      lifetime: (key, options) => checked(() => items.lifetime(key, options)),
      count: (range) => checked(() => items.count(range)),
      page: (range) => checked(async () => await items.page(range)),
      async *scan(range) {
        const scan = items.scan(range);
        try {
          const first = await checked(() => scan.next());
          if (first.done === true) return;
          yield first.value;
          yield* scan;
        } finally {
          await scan.return();
        }
      },
    };
  }
}
