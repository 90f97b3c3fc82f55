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

  /** An access whose reads are checked. */
  reading<Access extends ReadAccess>(access: Access): Access {
    const { query, takeReadView, asOneCall } = access;
    const own: Partial<ReadAccess> = {
      direct: (body) => access.direct((items) => body(this.#checkedReads(access, items))),
      ...(asOneCall && { asOneCall: (work) => asOneCall((steps) => work(this.reading(steps))) }),
      loosely: (body, options) => access.loosely(async (items) => await this.#before(body)(items), options),
      read: (body, options) => access.read(this.#before(body), options),
      ...(query && { query: (body, options) => query(this.#before(body), options) }),
      takeReadView:
        takeReadView &&
        (async (options) => {
          const readView = await takeReadView(options);
          return {
            read: (body, ofRead) => readView.read(this.#before(body), ofRead),
            release: () => readView.release(),
          };
        }),
    };
    return { ...access, ...own };
  }

  /** An access whose reads and writes are checked. A write conflicts with a migration that begins before its commit. */
  writing<Access extends WriteAccess>(access: Access): Access {
    const own: Partial<WriteAccess> = {
      write: (body, plan) => access.write((items) => Promise.resolve(this.#before(body)(items)), plan),
      inSteps: (work, range) =>
        access.inSteps((transact) => work((body, options) => transact(this.#before(body), options)), range),
    };
    return { ...this.reading(access), ...own };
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
  #checkedReads({ asOneCall }: ReadAccess, items: Reads): Reads {
    const check = async (later: Reads): Promise<void> => await this.check(later);
    const checked = <R>(read: () => Promise<R>): Promise<R> => {
      const both = async (steps?: ReadAccess): Promise<R> => {
        const result = await read();
        await (steps === undefined ? check(items) : steps.direct(check));
        return result;
      };
      return asOneCall === undefined ? both() : asOneCall(both);
    };
    const getMany: Reads["getMany"] = async (keys, options) => {
      // The first check takes a second read, which `close` must wait for too.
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
        await using scan = items.scan(range);
        const first = await checked(() => scan.next());
        if (first.done === true) return;
        yield first.value;
        yield* scan;
      },
    };
  }
}
