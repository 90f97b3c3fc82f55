/* The items of queues and collections, as commands read them. */
import { utf8 } from "@holdfast/environment";
import type { TextItem, TextReads } from "@holdfast/item-store/internal";
import type { QueueSource } from "@holdfast/monitoring";
import { describeDatasets } from "@holdfast/remote";
import type { CommandAccess } from "@holdfast/volume-node";

/** The way through a command's access, which may be to a volume at rest. */
export function sourceOfAccess(access: CommandAccess): QueueSource {
  const readsOf = (dataset: string): TextReads => ({
    async getMany(keys) {
      const texts: (string | undefined)[] = [];
      for (const key of keys) {
        const value = await access.get(dataset, key);
        texts.push(value && utf8.decode(value));
      }
      return texts;
    },
    async scan(range) {
      const items: TextItem[] = [];
      for await (const page of access.pages(dataset, range))
        for (const { key, value } of page) items.push({ key: utf8.decode(key), value: utf8.decode(value) });
      return items;
    },
  });
  return {
    datasets: async () => (await access.call(describeDatasets, { name: undefined, recursive: true })).infos,
    readsOf: (dataset) => Promise.resolve(readsOf(dataset)),
    count: (dataset, range) => access.count(dataset, range, () => {}),
  };
}
