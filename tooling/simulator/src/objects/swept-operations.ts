/*
 * The operations on objects that the crash sweep interrupts.
 */
import { sleep } from "@holdfast/environment";
import type { SweptCast } from "../sweep/cast.ts";

/** The name of an operation. */
export type SweptObjectCall = "create" | "record" | "replace" | "append" | "drop" | "drop-store" | "fill";

const SMALL = { name: "swept", kind: "put", size: 9000 } as const;

/** Needs a draft with several records. */
const LARGE = { ...SMALL, size: 600_000 } as const;

/** Each operation, with its preparation. */
export const SWEPT_OBJECT_CALLS: Readonly<Record<SweptObjectCall, (cast: SweptCast) => Promise<void>>> = {
  create: async ({ objects: { store }, writer, begin }) => {
    begin();
    await store.write(writer, SMALL);
  },
  record: async ({ objects: { store }, writer, begin }) => {
    await store.list(writer);
    begin();
    await store.write(writer, LARGE);
  },
  replace: (cast) => underReader(cast, () => cast.objects.store.write(cast.writer, SMALL)),
  append: (cast) =>
    underReader(cast, () => cast.objects.store.write(cast.writer, { ...LARGE, kind: "append" })),
  drop: (cast) => underReader(cast, () => cast.objects.store.delete(cast.writer, LARGE.name)),
  "drop-store": async ({ objects: { store }, writer, begin }) => {
    begin();
    await store.dropStore(writer, SMALL.size);
  },
  fill: async ({ objects: { cache }, writer, reader, begin }) => {
    const edition = cache.origin.publish("swept", 300_000);
    begin();
    await Promise.all([writer, reader].map((host) => cache.read(host, { name: edition.name })));
    cache.judgeFetches(edition, 2);
  },
};

/** Changes an object while the reader has it open. */
async function underReader(
  { objects: { store }, writer, reader, begin }: SweptCast,
  change: () => Promise<void>,
): Promise<void> {
  await store.write(writer, LARGE);
  await store.read(reader, LARGE.name, async (clock) => {
    begin();
    await change();
    // The read goes on as an event of its own process, and only if that lives.
    await sleep(clock, 1);
  });
}
