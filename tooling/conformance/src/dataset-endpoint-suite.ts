/*
 * What every side of a replication owes its users, as vitest tests. A fixture has two sides of one kind, and can write files at the
 * first one and read what arrived at the second.
 */
import type {
  DatasetReceiver,
  DatasetSender,
  DatasetState,
  DatasetVersion,
  StreamBypass,
  TransferStep,
} from "@holdfast/environment";
import { describe, expect, test } from "vitest";
import { type Fixture, type FixtureFactory, withFixture } from "./fixture.ts";

/** Two sides of one kind. The root of the source exists and is empty; the root of the target does not exist yet. */
export interface DatasetEndpointFixture extends Fixture {
  readonly source: DatasetSender & DatasetReceiver;
  readonly target: DatasetSender & DatasetReceiver;
  /** Makes an empty dataset at the source. */
  readonly create: (path: string) => Promise<void>;
  /** Puts this text into the one file of a dataset at the source. */
  readonly write: (path: string, text: string) => Promise<void>;
  /** What that file has in a snapshot at the target. */
  readonly read: (path: string, snapshotName: string) => Promise<string>;
  /** True if the system can move a long stream by itself, past this process. */
  readonly isBypassed?: boolean;
  /** A path with every sign that the system allows, if its datasets cannot have blanks and colons. */
  readonly oddPath?: string;
}

/** Registers the suite of {@link DatasetSender} and {@link DatasetReceiver} under `name`. */
export function datasetEndpointSuite(name: string, factory: FixtureFactory<DatasetEndpointFixture>): void {
  describe(`${name} as a side of a replication`, () => {
    describeListing(factory);
    describeTransfers(factory);
    describeTrouble(factory);
  });
}

function describeListing(factory: FixtureFactory<DatasetEndpointFixture>): void {
  test("datasets come with their snapshots, parents first; what is not there is not made up", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      await fixture.create("a");
      await fixture.create("a/b");
      await source.createSnapshots(["a", "a/b"], "one");
      await source.createSnapshots(["a"], "two");

      const states = await listAll(source);

      expect(states.map(({ path }) => path)).toEqual(["", "a", "a/b"]);
      expect(namesOf(states[1])).toEqual(["one", "two"]);
      expect(namesOf(states[2])).toEqual(["one"]);
      expect(new Set(states.flatMap(({ versions }) => versions.map(({ guid }) => guid))).size).toBe(3);
      expect(await source.dataset("nothing")).toBeUndefined();
      expect(await source.dataset("a")).toEqual(states[1]);
      expect(await listAll(target)).toEqual([]);
    }));

  test("a snapshot is destroyed only if it still is the one that was meant", () =>
    withFixture(factory, async ({ source }) => {
      await source.createSnapshots([""], "old");
      await source.createSnapshots([""], "kept");
      const [old, kept] = await snapshotsOf(source, "");

      await source.destroySnapshots("", [{ ...kept, guid: "1234567890" }]).catch(() => undefined);
      await source.destroySnapshots("", [old]);

      expect(await snapshotsOf(source, "")).toEqual([kept]);
    }));
}

function describeTransfers(factory: FixtureFactory<DatasetEndpointFixture>): void {
  test("a first stream and one that is built on it bring the same states to the target", () =>
    withFixture(factory, async (fixture) => {
      const { source, target, write, read } = fixture;
      await write("", "first");
      await source.createSnapshots([""], "one");
      await write("", "second");
      await source.createSnapshots([""], "two");
      const [one, two] = await snapshotsOf(source, "");

      await move(fixture, "", { to: one, through: [] });
      await move(fixture, "", { from: one, to: two, through: [] });

      const arrived = await snapshotsOf(target, "");
      expect(arrived.map(({ guid }) => guid)).toEqual([one.guid, two.guid]);
      expect(await read("", "one")).toBe("first");
      expect(await read("", "two")).toBe("second");
    }));

  test("a long stream that may go past this process arrives whole", () =>
    withFixture(factory, async (fixture) => {
      const { source, target, write, read } = fixture;
      const text = "much ".repeat(2_000_000);
      await write("", text);
      await source.createSnapshots([""], "one");
      const [one] = await snapshotsOf(source, "");
      const step = { to: one, through: [] };
      let movedBytes = 0;
      const bypass: StreamBypass = {
        moved: (bytes) => {
          movedBytes += bytes;
        },
      };
      const sent = source.send("", step, undefined, bypass);

      await target.receive("", step, { [Symbol.asyncIterator]: () => sent[Symbol.asyncIterator](), bypass });

      expect((await read("", "one")) === text).toBe(true);
      expect(movedBytes > 0).toBe(fixture.isBypassed === true);
    }));

  test("several snapshots come in one stream where a side says that they can", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      if (!(await source.traits()).ranges) return;
      for (const name of ["one", "two", "three"]) {
        await fixture.write("", name);
        await source.createSnapshots([""], name);
      }
      const [one, two, three] = await snapshotsOf(source, "");
      await move(fixture, "", { to: one, through: [] });

      await move(fixture, "", { from: one, through: [two], to: three });

      expect((await snapshotsOf(target, "")).map(({ name }) => name)).toEqual(["one", "two", "three"]);
      expect(await fixture.read("", "two")).toBe("two");
    }));

  test("a placeholder gives way to the dataset that belongs there, and what is below it stays", () =>
    withFixture(factory, async (fixture) => {
      const { source, target, create, write, read } = fixture;
      await create("a");
      await create("a/b");
      await write("a", "parent");
      await write("a/b", "child");
      await source.createSnapshots(["a", "a/b"], "one");
      const [parent] = await snapshotsOf(source, "a");
      const [child] = await snapshotsOf(source, "a/b");
      await target.createPlaceholder("");
      await target.createPlaceholder("a");
      await move(fixture, "a/b", { to: child, through: [] });
      expect((await target.dataset("a"))?.isPlaceholder).toBe(true);

      await move(fixture, "a", { to: parent, through: [] });

      expect((await target.dataset("a"))?.isPlaceholder).toBe(false);
      expect(await read("a", "one")).toBe("parent");
      expect(await read("a/b", "one")).toBe("child");
    }));

  test("names may have blanks, dots, colons and signs", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      const path = fixture.oddPath ?? "my files-1.0_x:y";
      await fixture.create(path);
      await source.createSnapshots([path], "before 10:30 - v1.0_b");
      const [snapshot] = await snapshotsOf(source, path);
      await target.createPlaceholder("");

      await move(fixture, path, { to: snapshot, through: [] });

      expect(namesOf(await target.dataset(path))).toEqual(["before 10:30 - v1.0_b"]);
    }));

  test("what was received is the source of a further replication", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      await fixture.write("", "first");
      await source.createSnapshots([""], "one");
      const [one] = await snapshotsOf(source, "");
      await move(fixture, "", { to: one, through: [] });
      const [copy] = await snapshotsOf(target, "");

      let bytes = 0;
      for await (const piece of target.send("", { to: copy, through: [] })) bytes += piece.length;

      expect(bytes).toBeGreaterThan(0);
    }));
}

function describeTrouble(factory: FixtureFactory<DatasetEndpointFixture>): void {
  test("a stream that is cut brings nothing, and the next try works", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      await fixture.write("", "much ".repeat(50_000));
      await source.createSnapshots([""], "one");
      const [one] = await snapshotsOf(source, "");
      const step = { to: one, through: [] };

      await expect(target.receive("", step, cutOff(source.send("", step)))).rejects.toThrow();

      const left = await target.dataset("");
      expect(left?.versions ?? []).toEqual([]);
      if (left?.partial !== undefined) await target.discardPartial("");
      await move(fixture, "", step);
      expect(namesOf(await target.dataset(""))).toEqual(["one"]);
    }));

  test("an aborted signal ends a stream on both sides", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      await fixture.write("", "much ".repeat(50_000));
      await source.createSnapshots([""], "one");
      const [one] = await snapshotsOf(source, "");
      const step = { to: one, through: [] };
      const aborter = new AbortController();

      async function* abortedMidway(): AsyncGenerator<Uint8Array> {
        for await (const piece of source.send("", step, aborter.signal)) {
          yield piece;
          aborter.abort();
        }
      }

      await expect(target.receive("", step, abortedMidway(), aborter.signal)).rejects.toThrow();
      expect((await target.dataset(""))?.versions ?? []).toEqual([]);
    }));

  test("a snapshot that is gone is told, not sent", () =>
    withFixture(factory, async (fixture) => {
      const { source, target } = fixture;
      await source.createSnapshots([""], "one");
      const [one] = await snapshotsOf(source, "");
      await source.destroySnapshots("", [one]);
      const step = { to: one, through: [] };

      await expect(target.receive("", step, source.send("", step))).rejects.toThrow();
      expect((await target.dataset(""))?.versions ?? []).toEqual([]);
    }));

  test("after its transfer nothing of a dataset is held, however often that is said", () =>
    withFixture(factory, async (fixture) => {
      const { source } = fixture;
      await source.createSnapshots([""], "one");
      await source.createSnapshots([""], "two");
      const [one, two] = await snapshotsOf(source, "");
      const step = { from: one, to: two, through: [] };
      await source.protect("", step, "nightly");
      await source.protect("", step, "nightly");
      await source.settle("", two, "nightly");
      await source.settle("", two, "nightly");

      await source.destroySnapshots("", [one, two]);

      expect(await snapshotsOf(source, "")).toEqual([]);
    }));

  test("one job does not release what another one holds", () =>
    withFixture(factory, async (fixture) => {
      const { source } = fixture;
      await source.createSnapshots([""], "one");
      const [one] = await snapshotsOf(source, "");
      await source.protect("", { to: one, through: [] }, "nightly");
      await source.settle("", undefined, "other");
      const [state] = await snapshotsOf(source, "");
      if (state.isHeld !== true) return;

      await expect(source.destroySnapshots("", [one])).rejects.toThrow();

      expect(namesOf(await source.dataset(""))).toEqual(["one"]);
      await source.settle("", undefined, "nightly");
    }));
}

async function move(
  { source, target }: DatasetEndpointFixture,
  path: string,
  step: TransferStep,
): Promise<void> {
  await target.receive(path, step, source.send(path, step));
}

async function* cutOff(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const piece of stream) {
    yield piece.subarray(0, Math.ceil(piece.length / 2));
    throw new Error("the network is gone");
  }
}

async function listAll(endpoint: DatasetSender): Promise<readonly DatasetState[]> {
  const states: DatasetState[] = [];
  for await (const state of endpoint.datasets()) states.push(state);
  return states;
}

/** Snapshots from older to newer; a test that names one that is not there fails where it uses it. */
async function snapshotsOf(
  endpoint: DatasetSender | DatasetReceiver,
  path: string,
): Promise<[DatasetVersion, DatasetVersion, DatasetVersion]> {
  const versions = (await endpoint.dataset(path))?.versions ?? [];
  return versions.filter(({ kind }) => kind === "snapshot").toSorted((a, b) => Number(a.order - b.order)) as [
    DatasetVersion,
    DatasetVersion,
    DatasetVersion,
  ];
}

function namesOf(state: DatasetState | undefined): readonly string[] {
  return (state?.versions ?? [])
    .filter(({ kind }) => kind === "snapshot")
    .toSorted((a, b) => Number(a.order - b.order))
    .map(({ name }) => name);
}
