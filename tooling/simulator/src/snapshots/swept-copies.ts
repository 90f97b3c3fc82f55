/*
 * The operations on datasets and snapshots that the crash sweep interrupts.
 */
import { invariant } from "@holdfast/environment";
import type { SweptCast } from "../sweep/cast.ts";
import { type Base, basesOf, type Subject } from "./subjects.ts";

/** The name of an operation. */
export type SweptCopy =
  | "snapshot"
  | "cut"
  | "first-write"
  | "rollback"
  | "clone"
  | "receive"
  | "destroy-snapshot"
  | "destroy-bookmark"
  | "destroy-dataset";

/** Enough hand-overs of locks for a merge, which sets versions aside. */
const WRITES_FOR_MERGES = 10;

/** Many commits long, and shorter than every time-out. */
const LATE_NEWS_MS = 150;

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
  cut: async ({ snapshots: { cuts }, writer, reader, world, delayWriter, begin }) => {
    for (const host of [reader, writer]) await cuts.pace(host);
    delayWriter(LATE_NEWS_MS);
    begin();
    const taken = cuts.take(reader);
    await world.sleep(LATE_NEWS_MS / 2);
    // The reader has entered the cut. The writer meets it in the check of its write.
    for (const host of [reader, writer]) await cuts.pace(host);
    await taken;
    await cuts.pace(writer);
  },
  // The writer had no lock, so the cut has not asked it.
  "first-write": async ({ snapshots: { copies }, writer, reader, begin }) => {
    const subject = await copies.create(reader);
    await copies.write(reader, subject);
    await copies.states.snapshot(reader, subject);
    begin();
    await copies.write(writer, subject);
  },
  rollback: (cast) => withPast(cast, (base) => cast.snapshots.copies.rollBack(cast.writer, base)),
  clone: (cast) => withPast(cast, (base) => cast.snapshots.copies.clone(cast.writer, base)),
  receive: (cast) =>
    withPast(cast, async ({ subject }) => {
      // The reader resumes what the writer has left, or sends the next snapshot.
      for (const host of [cast.writer, cast.reader]) await cast.snapshots.copies.replicate(host, subject);
    }),
  "destroy-snapshot": (cast) => withPast(cast, (base) => cast.snapshots.bases.destroy(cast.writer, base)),
  "destroy-bookmark": async (cast) => {
    const { writer, reader, begin } = cast;
    const { copies, bases } = cast.snapshots;
    const subject = await copies.create(writer);
    await copies.write(writer, subject);
    await copies.states.snapshot(writer, subject);
    for (const base of basesOf(subject)) await bases.retire(writer, base);
    await overwrite(cast, subject, 2 * WRITES_FOR_MERGES);
    await copies.states.snapshot(writer, subject);
    const [from, to] = basesOf(subject);
    invariant(from !== undefined && to !== undefined, "nothing fails before the sweep begins");
    await bases.reads.changes(reader, { from, to });
    begin();
    await bases.destroy(writer, from);
  },
  "destroy-dataset": (cast) =>
    withPast(cast, ({ subject }) => cast.snapshots.copies.destroy(cast.writer, subject)),
};

/** Gives `change` the second of two snapshots, while the reader has locks and the writer has unflushed items. */
async function withPast(cast: SweptCast, change: (base: Base) => Promise<void>): Promise<void> {
  const { writer, reader, begin } = cast;
  const { copies, bases } = cast.snapshots;
  const subject = await copies.create(writer);
  await copies.write(writer, subject);
  for (const count of [1, WRITES_FOR_MERGES]) {
    await copies.states.snapshot(writer, subject);
    await overwrite(cast, subject, count);
  }
  for (const base of basesOf(subject)) await bases.reads.read(reader, base);
  await copies.write(writer, subject);
  const base = basesOf(subject).at(-1);
  invariant(base !== undefined, "nothing fails before the sweep begins");
  begin();
  await change(base);
  for (const one of copies.subjects) await copies.states.read(reader, one);
}

/** Each read takes the writer's locks, and so adds a segment to level 0. */
async function overwrite(
  { snapshots: { copies }, writer, reader }: SweptCast,
  subject: Subject,
  count: number,
): Promise<void> {
  for (let done = 0; done < count; done++) {
    await copies.write(writer, subject);
    await copies.states.read(reader, subject);
  }
}
