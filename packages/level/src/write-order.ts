/*
 * Lets the writes and clears of one database take effect in the order of their calls.
 *
 * A clear is many writes, which it finds as it goes. So it begins when all earlier writes have ended, and a later write to its range waits for
 * its end. Whatever is called behind a call that waits, waits too. A write to other keys passes: no order between the two can be seen.
 */
import type { Change } from "holdfast";
import type { Range } from "./range.ts";
import type { Rounds } from "./rounds.ts";

/** A call that has not begun. */
interface Waiting {
  readonly mayBegin: () => boolean;
  readonly begin: () => void;
}

/** The order of one open database's changes. */
export class WriteOrder {
  readonly #rounds: Rounds;
  #waiting: Waiting[] = [];
  #clearing: { readonly range: Range; readonly ended: Promise<void> } | undefined;
  /** Writes end in their order, so all have ended with this one. */
  #latestWrite: Promise<void> | undefined;

  constructor(rounds: Rounds) {
    this.#rounds = rounds;
  }

  write(changes: readonly Change[], options: { readonly isAtomic: boolean }): Promise<void> {
    return this.#inTurn(
      () => !this.#isBeingCleared(changes),
      () => (this.#latestWrite = this.#rounds.write(changes, options)),
    );
  }

  /** Calls `run`, which deletes keys in `range`, in its turn. */
  clear(range: Range, run: () => Promise<void>): Promise<void> {
    return this.#inTurn(
      () => this.#clearing === undefined,
      () => {
        const ended = Promise.allSettled([this.#latestWrite])
          .then(run)
          .finally(() => this.#goOn());
        this.#clearing = { range, ended };
        return ended;
      },
    );
  }

  /** Resolves when no clear runs, and so no call waits. */
  async cleared(): Promise<void> {
    while (this.#clearing !== undefined) await Promise.allSettled([this.#clearing.ended]);
  }

  #isBeingCleared(changes: readonly Change[]): boolean {
    const range = this.#clearing?.range;
    return range !== undefined && changes.some(({ key }) => range.has(Buffer.from(key)));
  }

  #inTurn(mayBegin: () => boolean, begin: () => Promise<void>): Promise<void> {
    if (this.#waiting.length === 0 && mayBegin()) return begin();
    return new Promise((resolve) => {
      this.#waiting.push({ mayBegin, begin: () => resolve(begin()) });
    });
  }

  #goOn(): void {
    this.#clearing = undefined;
    let begunCount = 0;
    for (const { mayBegin, begin } of this.#waiting) {
      if (!mayBegin()) break;
      begin();
      begunCount += 1;
    }
    this.#waiting = this.#waiting.slice(begunCount);
  }
}
