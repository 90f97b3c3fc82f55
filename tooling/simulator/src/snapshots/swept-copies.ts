/*
 * The operations on datasets and snapshots that the crash sweep interrupts.
 */
import { invariant } from "@holdfast/environment";
import type { SweptCast } from "../sweep/cast.ts";
import { type Base, basesOf } from "./subjects.ts";

/** The name of an operation. */
export type SweptCopy =
  | "snapshot"
  | "rollback"
  | "clone"
  | "receive"
  | "destroy-snapshot"
  | "destroy-dataset";

/** Enough hand-overs of locks for a merge, which sets versions aside. */
const WRITES_PER_SNAPSHOT = 4;

/** Each operation, with its preparation. */
export const SWEPT_COPIES: Readonly<Record<SweptCopy, (cast: SweptCast) => Promise<void>>> = {
  snapshot: async ({ snapshots: { copies, bases }, writer, reader, begin }) => {
    const subject = await copies.create(writer);
    await copies.write(writer, subject);
    begin();
    await Promise.all([copies.states.snapshot(reader, subject), copies.write(writer, subject)]);
    await copies.write(writer, subject);
    for (const base of basesOf(subject)) await bases.reads.read(reader, base);
  },
  rollback: (cast) => withPast(cast, (base) => cast.snapshots.copies.rollBack(cast.writer, base)),
  clone: (cast) => withPast(cast, (base) => cast.snapshots.copies.clone(cast.writer, base)),
  receive: (cast) =>
    withPast(cast, async ({ subject }) => {
      // The reader resumes what the writer has left, or sends the next snapshot.
      for (const host of [cast.writer, cast.reader]) await cast.snapshots.copies.replicate(host, subject);
    }),
  "destroy-snapshot": (cast) => withPast(cast, (base) => cast.snapshots.bases.destroy(cast.writer, base)),
  "destroy-dataset": (cast) =>
    withPast(cast, ({ subject }) => cast.snapshots.copies.destroy(cast.writer, subject)),
};

/** Gives `change` the second of two snapshots, while the reader has locks and the writer has unflushed items. */
async function withPast(
  { snapshots: { copies, bases }, writer, reader, begin }: SweptCast,
  change: (base: Base) => Promise<void>,
): Promise<void> {
  const subject = await copies.create(writer);
  await copies.write(writer, subject);
  for (let count = 0; count < 2 * WRITES_PER_SNAPSHOT; count++) {
    if (count % WRITES_PER_SNAPSHOT === 0) await copies.states.snapshot(writer, subject);
    await copies.write(writer, subject);
    await copies.states.read(reader, subject);
  }
  for (const base of basesOf(subject)) await bases.reads.read(reader, base);
  await copies.write(writer, subject);
  const base = basesOf(subject).at(-1);
  invariant(base !== undefined, "nothing fails before the sweep begins");
  begin();
  await change(base);
  for (const one of copies.subjects) await copies.states.read(reader, one);
}
