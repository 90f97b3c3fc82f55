/* Where an import writes. It reads the values under its keys in the transaction that writes them, so it never replaces one unseen. */
import type { TransactionPart } from "@holdfast/datasets/internal";
import { nodeClock } from "@holdfast/platform-node";
import { transactThrough } from "@holdfast/remote";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import { valuesAtOnce, valuesOfMember } from "../reach/values-at-once.ts";

/** An item that an import writes. */
export interface Put {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly expiresAtMs?: number;
}

/** The values under some keys. */
export type Stored = readonly (Uint8Array | undefined)[];

/** Decides what to write, given the values that are stored under some keys. It may be called again. */
export type Choice<T> = (stored: Stored) => T & { readonly puts: readonly Put[] };

/** A dataset or a collection. */
export interface Destination {
  /** Reads the keys and writes the choice, in one transaction. */
  putAfterReading<T>(keys: readonly Buffer[], choose: Choice<T>): Promise<T>;
}

/** A dry run reads this many keys of a volume at rest, where each read checks the device. */
const KEYS_AT_REST_MAX = 1024;

/** A plain dataset. */
export function datasetDestination(access: CommandAccess, name: string): Destination {
  return {
    putAfterReading: (keys, choose) =>
      transactThrough(access, nodeClock, async (partOf) => {
        const items = partOf(writtenDataset(name));
        const choice = choose(await storedIn(items, keys));
        for (const { key, value, expiresAtMs } of choice.puts)
          items.put(key, value, expiresAtMs === undefined ? undefined : { expiresAtMs });
        return choice;
      }),
  };
}

/**
 * The destination of a dry run, which only reads.
 *
 * @param prefix - Stands before each key in the dataset.
 */
export function rehearsedDestination(access: CommandAccess, name: string, prefix: Buffer): Destination {
  let count = 0;
  return {
    async putAfterReading(keys, choose) {
      count += keys.length;
      const read = count > KEYS_AT_REST_MAX ? valuesOfMember : valuesAtOnce;
      return choose(
        await read(
          access,
          name,
          keys.map((key) => Buffer.concat([prefix, key])),
        ),
      );
    },
  };
}

/** The destination of a dry run in which none of the keys can exist. */
export const EMPTY_DESTINATION: Destination = { putAfterReading: async (_keys, choose) => choose([]) };

/** One look at the range of the keys settles most batches of a sorted source. */
async function storedIn(items: TransactionPart, keys: readonly Buffer[]): Promise<Stored> {
  const [first] = keys;
  if (first === undefined) return [];
  const from = keys.reduce((least, key) => (key.compare(least) < 0 ? key : least), first);
  const to = keys.reduce((most, key) => (key.compare(most) > 0 ? key : most), first);
  return (await items.count({ from, to, limit: 1 })) === 0 ? [] : await items.getMany(keys);
}
