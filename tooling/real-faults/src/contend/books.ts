/*
 * What a contended run keeps on its volume: one counter, accounts in two datasets, and a feed for watchers.
 *
 * Each transaction also raises a tally of its process. The tally tells whether the call that a kill interrupted took effect.
 */
import type { Dataset, TransactionPart, Volume } from "holdfast";

/** Moves an amount from an account in one dataset to one in the other. A negative amount goes the other way. */
export interface Transfer {
  readonly checking: number;
  readonly savings: number;
  readonly amount: number;
}

/** A write to the feed. Each writer numbers its posts from 1. */
export interface Post {
  readonly writer: string;
  readonly number: number;
}

/** The two datasets of accounts. */
export const BANKS = ["checking", "savings"] as const;

/** Balances by dataset and account. All begin at 0. */
export type Balances = Record<(typeof BANKS)[number], number[]>;

/** Keys of the accounts: long, and equal but for their end. */
export const ACCOUNTS: readonly string[] = Array.from({ length: 8 }, (_, account) => accountKey(account));

/** What the volume holds at the end. */
export interface Totals {
  /** The item "counter", and the tallies by {@link tallyKey}. */
  readonly counts: ReadonlyMap<string, number>;
  readonly balances: Balances;
}

/** The key that counts a process's transactions of one kind. */
export function tallyKey(activity: string, worker: string): string {
  return `${activity}/${worker}`;
}

/** The books as one member sees them. */
export class Books {
  readonly #volume: Volume;
  readonly #sets: Readonly<Record<"main" | "feed" | keyof Balances, Dataset>>;

  private constructor(volume: Volume, sets: Record<"main" | "feed" | keyof Balances, Dataset>) {
    this.#volume = volume;
    this.#sets = sets;
  }

  /** Makes the datasets on a new volume. */
  static async create(volume: Volume): Promise<void> {
    await Promise.all([...BANKS, "feed"].map((name) => volume.createDataset(name)));
  }

  static async open(volume: Volume): Promise<Books> {
    return new Books(volume, {
      main: await volume.dataset(),
      feed: await volume.dataset("feed"),
      checking: await volume.dataset("checking"),
      savings: await volume.dataset("savings"),
    });
  }

  count(worker: string): Promise<void> {
    return this.#sets.main.transaction(async (transaction) => {
      await Promise.all([add(transaction, "counter", 1), add(transaction, tallyKey("count", worker), 1)]);
    });
  }

  transfer(worker: string, { checking, savings, amount }: Transfer): Promise<void> {
    return this.#volume.transaction(async (transaction) => {
      await add(transaction.in(this.#sets.checking), accountKey(checking), -amount);
      await add(transaction.in(this.#sets.savings), accountKey(savings), amount);
      await add(transaction.in(this.#sets.main), tallyKey("transfer", worker), 1);
    });
  }

  /** The latest post of a writer is also its tally. */
  post({ writer, number }: Post): Promise<void> {
    return this.#sets.feed.put(tallyKey("watch", writer), String(number));
  }

  /** The feed's present position. */
  async feedPosition(): Promise<string> {
    const watcher = this.#sets.feed.watch();
    return await watcher.ready.finally(() => watcher.close());
  }

  /** All posts behind a position. */
  async *posts(from: string, signal: AbortSignal): AsyncGenerator<{ post: Post; position: string }> {
    for await (const { key, value, position } of this.#sets.feed.watch({ from, signal })) {
      const writer = Buffer.from(key).toString().slice(tallyKey("watch", "").length);
      yield { post: { writer, number: numberOf(value) }, position };
    }
  }

  /** The counter, by a plain get. */
  async counter(): Promise<number> {
    return numberOf(await this.#sets.main.get("counter"));
  }

  /** All balances as of one moment. */
  balances(): Promise<Balances> {
    return this.#volume.transaction(async (transaction) => ({
      checking: (await transaction.in(this.#sets.checking).getMany(ACCOUNTS)).map(numberOf),
      savings: (await transaction.in(this.#sets.savings).getMany(ACCOUNTS)).map(numberOf),
    }));
  }

  async totals(): Promise<Totals> {
    const counts = new Map<string, number>();
    for (const dataset of [this.#sets.main, this.#sets.feed])
      for await (const { key, value } of dataset.scan())
        counts.set(Buffer.from(key).toString(), numberOf(value));
    return { counts, balances: await this.balances() };
  }
}

function accountKey(account: number): string {
  return `https://bank.example/customers/7f9c24e8-3b12-4fef-91e0-5a1c0d3e6b42/accounts/${account}`;
}

async function add(transaction: TransactionPart, key: string, amount: number): Promise<void> {
  transaction.put(key, String(numberOf(await transaction.get(key)) + amount));
}

function numberOf(value: Uint8Array | undefined): number {
  return value === undefined ? 0 : Number(Buffer.from(value).toString());
}
