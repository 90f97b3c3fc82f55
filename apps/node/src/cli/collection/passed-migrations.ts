/* Tells which migrations a record has passed. An export writes that into each line, and an import compares it. */
import type { Migrated } from "@holdfast/records";

/** How far a migration has come. `after` is the key of a record. */
interface Position {
  readonly isDone?: boolean | undefined;
  readonly after?: string | undefined;
  readonly order?: number | undefined;
}

/** The positions of a collection's migrations, as they apply to single records. */
export class PassedMigrations {
  readonly #finished: ReadonlySet<string>;
  readonly #lastFinished: string | undefined;
  readonly #unfinished: readonly { readonly name: string; readonly after: Buffer }[];

  constructor(positions: Iterable<readonly [string, Position]>) {
    const sorted = [...positions].sort(([, one], [, other]) => (one.order ?? 0) - (other.order ?? 0));
    const finished = sorted.flatMap(([name, { isDone }]) => (isDone === true ? name : []));
    [this.#finished, this.#lastFinished] = [new Set(finished), finished.at(-1)];
    this.#unfinished = sorted.flatMap(([name, { isDone, after }]) =>
      isDone === true || after === undefined ? [] : { name, after: Buffer.from(after) },
    );
  }

  /** The migrations that the record of this key has passed. */
  of(key: Uint8Array): Migrated {
    const further = this.#unfinished.filter(({ after }) => after.compare(key) >= 0);
    const last = further.at(-1)?.name ?? this.#lastFinished;
    return last === undefined ? [0] : [this.#finished.size + further.length, last];
  }

  /** True if a line is right about its record. It may name any finished migration, because releases up to 0.6 stored no order. */
  agrees(key: Uint8Array, [count, last = ""]: Migrated): boolean {
    const [ownCount, ownLast = ""] = this.of(key);
    return count === ownCount && (last === ownLast || this.#finished.has(last));
  }
}
