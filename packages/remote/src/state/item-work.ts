/* Code that is shared by calls inside and outside of transactions. */
import type { Dataset, DatasetReadView, VolumeChange } from "@holdfast/datasets/internal";
import type { LifetimeOptions } from "@holdfast/item-store/internal";
import { PAGE_BYTES } from "../limits.ts";
import { checkWrites, type SentLifetime, type Values, type Write } from "../messages/item-messages.ts";
import type { ServedClient } from "./served-client.ts";

/** Keys that are read at a time. Each may turn out to have a value of 1 MiB. */
const GROUP_KEYS_MAX = 16;

/** Reads keys until a page is full. The groups grow, so few values are read needlessly when values are long. */
export async function readValues(
  keys: readonly Uint8Array[],
  getMany: (keys: readonly Uint8Array[]) => Promise<Values["values"]>,
): Promise<Values> {
  const values: (Uint8Array | undefined)[] = [];
  let bytes = 0;
  while (values.length < keys.length) {
    const { length } = values;
    for (const value of await getMany(keys.slice(length, length + Math.min(length + 1, GROUP_KEYS_MAX)))) {
      values.push(value);
      bytes += value?.length ?? 0;
      if (bytes >= PAGE_BYTES) return { values };
    }
  }
  return { values };
}

/** Like {@link readValues}, outside of a transaction. */
export async function readAtOneMoment(
  items: Dataset,
  keys: readonly Uint8Array[],
  signal: AbortSignal | undefined,
): Promise<Values> {
  const values =
    keys.length <= GROUP_KEYS_MAX ? await items.getMany(keys, { signal }) : items.tryGetMany(keys);
  if (values !== undefined) return await readValues(keys, async (group) => values.splice(0, group.length));
  return await items.transaction((part) => readValues(keys, (group) => part.getMany(group)), { signal });
}

/** Like {@link readValues}, from a read view that is held. */
export function readFrom(
  readView: DatasetReadView,
  keys: readonly Uint8Array[],
  signal: AbortSignal | undefined,
): Promise<Values> {
  return readView.read((items) => readValues(keys, async (group) => await items.getMany(group, signal)));
}

/** The changes of writes, as the member's volume takes them. */
export async function changesOf(
  writes: readonly Write[],
  client: ServedClient,
): Promise<readonly VolumeChange[]> {
  checkWrites(writes);
  const all: VolumeChange[] = [];
  for (const write of writes) {
    const dataset = await client.openings.dataset(write.dataset);
    for (const change of write.changes) all.push({ dataset, ...ownedBy(client, change) });
  }
  return all;
}

/** An ephemeral item ends with the client's session. */
export function ownedBy<T extends SentLifetime>(
  { owner }: ServedClient,
  lifetime: T,
): Omit<T, "ephemeral"> & LifetimeOptions {
  return lifetime.ephemeral === true && owner !== undefined ? { ...lifetime, ephemeral: owner } : lifetime;
}
