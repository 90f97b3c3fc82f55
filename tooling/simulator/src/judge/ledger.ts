/*
 * Judges that each increment counts exactly once.
 *
 * The stored ledger has one count per account. An account belongs to one client until the outcome of one of its increments is unknown, so the
 * judge knows the exact count that each successful increment must have read there.
 */
import type { Violation } from "../scenario/violation.ts";

/** One increment under way. */
export interface Increment {
  /** The increment as a write of its account, for the judge of snapshots. */
  readonly write: { readonly key: string; readonly value: string };
  /** The stored ledger after this increment. */
  applyTo(stored: string | undefined): string;
  /** It was acknowledged; its last run read these copies of the ledger. */
  succeed(copies: readonly (string | undefined)[]): void;
  /** Its outcome is unknown. */
  forget(): void;
}

/** The increments of one run. */
export class Ledger {
  readonly #onViolation: (violation: Violation) => void;
  /** Acknowledged increments by account. */
  readonly #counts: number[] = [];
  readonly #accounts: Map<number, number> = new Map();

  constructor(onViolation: (violation: Violation) => void) {
    this.#onViolation = onViolation;
  }

  /** A client begins an increment. It has one at a time. */
  begin(client: number): Increment {
    const account = this.#accounts.get(client) ?? this.#counts.push(0) - 1;
    this.#accounts.set(client, account);
    const before = [...this.#counts];
    return {
      write: { key: accountKey(account), value: String((before[account] ?? 0) + 1) },
      applyTo(stored) {
        const counts = countsOf(stored);
        counts[account] = (counts[account] ?? 0) + 1;
        return counts.join();
      },
      succeed: (copies) => {
        this.#judge(copies, account, before);
        this.#counts[account] = (before[account] ?? 0) + 1;
      },
      forget: () => void this.#accounts.delete(client),
    };
  }

  /** Judges copies of the ledger that were read while no increment ran. */
  judgeRead(copies: readonly (string | undefined)[]): void {
    this.#judge(copies, undefined, this.#counts);
  }

  #judge(copies: readonly (string | undefined)[], own: number | undefined, before: readonly number[]): void {
    if (new Set(copies).size > 1)
      this.#onViolation({
        type: "not-atomic",
        message: `the copies of the ledger differ: ${copies.join(" and ")}`,
      });
    const read = countsOf(copies[0]);
    for (const [account, acknowledged] of this.#counts.entries()) {
      const [least, most] = [before[account] ?? 0, account === own ? acknowledged : acknowledged + 1];
      const count = read[account] ?? 0;
      if (count >= least && count <= most) continue;
      const message = `an increment was ${count < least ? "lost" : "done twice"}: account ${account} counts ${count}, not ${least} to ${most}`;
      this.#onViolation({ type: "not-linearizable", message });
    }
  }
}

/** A stored ledger in the terms of {@link Increment.write}. */
export function accountValues(stored: string | undefined): ReadonlyMap<string, string> {
  return new Map(
    countsOf(stored).flatMap((count, account) => (count > 0 ? [[accountKey(account), String(count)]] : [])),
  );
}

function accountKey(account: number): string {
  return `lane-${account}`;
}

function countsOf(stored: string | undefined): number[] {
  return stored === undefined ? [] : stored.split(",").map(Number);
}
