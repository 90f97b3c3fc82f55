/* A value is read back as the manual's table says, on each of its ways, or its write is refused with the path. */
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { all, clientHere, openHere } from "../stage.ts";
import { definedValue, PATIENT, runs, SEED, shown } from "@holdfast/values/test/arbitraries";

const place = useWorkplace();

/** What is written, and what comes back or where it is refused. */
interface Case {
  readonly given: unknown;
  readonly expected?: unknown;
  readonly refusedAt?: string;
}

class User {
  readonly password = "secret";
  readonly #shown: unknown;
  constructor(shown: unknown) {
    this.#shown = shown;
  }
  toJSON(): unknown {
    return this.#shown;
  }
}

class Box {
  readonly content: unknown;
  constructor(content: unknown) {
    this.content = content;
  }
}

class Amount {
  readonly #cents = 5;
  cents(): number {
    return this.#cents;
  }
}

const cycle: Record<string, unknown> = {};
cycle["self"] = cycle;

const leaf: fc.Arbitrary<Case> = fc.oneof(
  { weight: 6, arbitrary: definedValue.map((value) => ({ given: value, expected: value })) },
  fc.constant({ given: new URL("https://example.org/a"), expected: "https://example.org/a" }),
  fc.constantFrom<Case>(
    ...[() => 1, Symbol("a"), Promise.resolve(1), new Date(Number.NaN), new Amount(), new WeakMap()].map(
      (given) => ({ given, refusedAt: "" }),
    ),
    { given: cycle, refusedAt: ".self" },
  ),
);

/** Each puts a value into another: as it is given, as it comes back, and the step of the path. */
const WRAPS: readonly (readonly [(given: unknown) => unknown, (stored: unknown) => unknown, string])[] = [
  [(part) => [1, part], (part) => [1, part], "[1]"],
  [(part) => ({ part, none: undefined }), (part) => ({ part }), ".part"],
  [(part) => new Box(part), (content) => ({ content }), ".content"],
  [(part) => new User({ part }), (part) => ({ part }), ".part"],
  [(part) => new Set([part]), (part) => new Set([part]), "[0]"],
  [(part) => new Map([[1n, part]]), (part) => new Map([[1n, part]]), "[0][1]"],
];

const cases: fc.Arbitrary<Case> = fc
  .tuple(leaf, fc.array(fc.constantFrom(...WRAPS), { maxLength: 3 }))
  .map(([inner, wraps]) =>
    wraps.reduce<Case>(
      ({ given, expected, refusedAt }, [give, store, step]) =>
        refusedAt === undefined
          ? { given: give(given), expected: store(expected) }
          : { given: give(given), refusedAt: step + refusedAt },
      inner,
    ),
  );

function expectSame(found: unknown, wanted: unknown): void {
  expect(shown(found)).toBe(shown(wanted));
}

/** The path with which a refusal begins. Undefined if the write succeeds. */
function placeOf(write: Promise<unknown>): Promise<string | undefined> {
  return write.then(
    () => undefined,
    ({ message }: Error) => message.split(" ")[0],
  );
}

test(`a job and a schedule get the value that an item gets (seed ${SEED})`, PATIENT, async () => {
  const db = await openHere(":memory:");
  const queue = await db.queue("jobs", { keepCompleted: { count: 9 } });
  await using _ = queue.work(async (job) => {
    await job.updateProgress(job.data);
    return job.data;
  });
  let count = 0;

  const property = fc.property(cases, async ({ given, expected, refusedAt }) => {
    const [id, data, value] = [`job-${(count += 1)}`, { field: given }, { field: expected }];
    const path = refusedAt === undefined ? undefined : `data.field${refusedAt}`;
    expect(await placeOf(queue.add(data, { id }))).toBe(path);
    expect(await placeOf(queue.schedule("yearly", { everyMs: 3e10, data }))).toBe(path);
    if (path !== undefined) return;
    expectSame(await queue.waitUntilFinished(id), value);
    const job = await queue.get(id);
    expectSame([job?.data, job?.progress, (await queue.schedules())[0]?.data], [value, value, value]);
  });

  await fc.assert(property, runs(120));
});

test(`a value comes back as it was stored, or is refused with its path (seed ${SEED})`, PATIENT, async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const records = await db.collection<unknown>("records");
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const client = await clientHere(volume);
  const [view, clientView] = [(await volume.dataset()).as(), (await client.dataset()).as()];
  const clientRecords = await client.collection<unknown>("records");
  const watchers = [db.watch(), records.watch()];
  for (const watcher of watchers) await watcher.ready;
  const writers = [
    [db, records],
    [view, clientRecords],
    [clientView, records],
    [
      { put: (key: string, value: unknown) => db.transaction((tx) => tx.put(key, value)) },
      { put: (key: string, value: unknown) => db.transaction((tx) => tx.in(records).put(key, value)) },
    ],
  ];
  const stored: { key: string; value: unknown }[] = [];
  let refusedCount = 0;

  const property = fc.property(cases, fc.constantFrom(...writers), async (one, pair) => {
    const [key, value] = [String(stored.length).padStart(6, "0"), { field: one.expected }];
    const writes = pair.map((writer) => writer.put(key, { field: one.given }));
    const places = await Promise.all(writes.map(placeOf));
    const expected = one.refusedAt === undefined ? undefined : `value.field${one.refusedAt}`;
    expect(places).toEqual([expected, expected]);
    if (expected !== undefined) return void (refusedCount += 1);
    stored.push({ key, value });
    for (const reader of [db, records, view, clientView, clientRecords])
      expectSame(await reader.get(key), value);
    expectSame(await db.transaction((tx) => Promise.all([tx.get(key), tx.in(records).get(key)])), [
      value,
      value,
    ]);
    for (const watcher of watchers) expectSame((await watcher.next()).value?.value, value);
  });
  await fc.assert(property, runs(120));

  expect(Math.min(refusedCount, stored.length)).toBeGreaterThan(0);
  for (const items of [db, records]) {
    await items.snapshot("all");
    expectSame(await all(items.at("all").scan()), stored);
  }
  const [restored, imported] = [await newFolder(), await newFolder()];
  await place.succeed(["backup", folder, `${folder}.backup`]);
  await place.succeed(["restore", `${folder}.backup`, `${restored}/`]);
  await place.succeed(["init", imported]);
  for (const which of [[], ["--collection", "records"]]) {
    const { stdout } = await place.run(["export", folder, "-", ...which]);
    expect(await place.run(["import", imported, "-", ...which], { input: stdout })).toMatchObject({
      code: 0,
    });
  }
  for (const location of [restored, imported]) {
    const copy = await openHere(location);
    for (const items of [copy, await copy.collection<unknown>("records")])
      expectSame(await all(items.scan()), stored);
  }
});
