import { Readable } from "node:stream";
import { SILENT_LOGGER } from "@holdfast/environment";
import { expect, test } from "vitest";
import { type Moment, newHistory, newMoment, type Piece, pieceKey } from "../src/format/names.ts";
import { type BucketAccess, DamagedFileError, writeEntries } from "../src/format/piece-file.ts";
import { listAll } from "../src/history/chains.ts";
import type { Position } from "../src/sending/position.ts";
import { floorOf, pruneBefore } from "../src/sending/pruning.ts";
import { Upkeep } from "../src/sending/upkeep.ts";
import { emptyAddress } from "./address.ts";

const DAY_MS = 86_400_000;

function moment(claim: number, index: number, timeMs = index): Moment {
  return newMoment({ number: claim * 1e9 + index, timeMs, owner: String(claim).repeat(8) });
}

/** A history with empty pieces. One without a second moment is a base. */
async function historyOf(...moments: (readonly [to: Moment, from?: Moment])[]) {
  const access = await emptyAddress();
  const history = newHistory([], undefined);
  for (const [to, from] of moments)
    await writeEntries(
      access,
      pieceKey(history, { level: from ? "0" : "base", from, to }),
      Readable.from([]),
    );
  const bases = (await listAll(access, history)).filter(({ level }) => level === "base");
  const position: Position = {
    history,
    survey: { histories: [history], claimed: new Set(), main: undefined },
    claims: [],
    claim: undefined,
    file: {},
    standing: "owner",
    chain: bases.slice(-1),
    bases,
  };
  return { access, position, count: async () => (await listAll(access, history)).length };
}

/** An upkeep with a clock of its own. `runUntil` starts it every 30 s. */
function upkeepOf(access: BucketAccess, position: Position, keepMs: number) {
  const errors: unknown[] = [];
  let nowMs = 0;
  const upkeep = new Upkeep({
    access,
    clock: { now: () => nowMs },
    position: () => position,
    log: SILENT_LOGGER,
    onError: (error) => void errors.push(error),
  });
  const runUntil = async (endMs: number): Promise<void> => {
    for (; nowMs < endMs; nowMs += 30_000) {
      upkeep.start(keepMs);
      await upkeep.running;
    }
  };
  return { upkeep, errors, runUntil };
}

test.each([
  ["future does not stop", [10, 9999, 20, 90], 20],
  ["past does not hasten", [10, 1, 90], 10],
])("a base with a time in the %s the pruning", async (_, times, floorMs) => {
  const { position } = await historyOf(...times.map((ms, index) => [moment(1, index + 1, ms)] as const));

  expect(floorOf(position, { nowMs: 100, keepMs: 50 })?.to.timeMs).toBe(floorMs);
});

test("pruning crosses owners, but not behind the base of a superseded one", async () => {
  const [first, late, next] = [moment(1, 1), moment(1, 2), moment(2, 2)];
  const { access, position, count } = await historyOf([first], [late], [next, first], [next]);
  const [, onBranch, newest] = position.bases as [Piece, Piece, Piece];

  await pruneBefore(access, position, onBranch, { nowMs: 10 * DAY_MS });
  expect(await count()).toBe(4);

  await pruneBefore(access, position, newest, { nowMs: 10 * DAY_MS });
  expect(await count()).toBe(1);
});

test("an old branch is kept from the time at which its successor has passed it over", async () => {
  const [first, visit, next] = [moment(1, 1), moment(1, 2), moment(2, 2, 10 * DAY_MS)];
  const { access, position, count } = await historyOf([first], [visit, first], [next, first], [next]);
  const [floor] = position.chain as [Piece];

  expect(await pruneBefore(access, position, floor, { nowMs: 12 * DAY_MS })).toEqual([
    `${position.history.id}_1`,
  ]);
  expect(await count()).toBe(4);

  await pruneBefore(access, position, floor, { nowMs: 14 * DAY_MS });
  expect(await count()).toBe(1);
});

test("a late step whose base is gone does not hold pruning back", async () => {
  const [second, third] = [moment(2, 2), moment(3, 2)];
  const late = [moment(1, 2), moment(1, 1)] as const;
  const { access, position, count } = await historyOf(
    late,
    [second, late[1]],
    [second],
    [third, second],
    [third],
  );

  await pruneBefore(access, position, position.chain[0] as Piece, { nowMs: 2 });

  expect(await count()).toBe(1);
});

test("a key that may not delete downloads no base, tries ever more rarely, and recovers", async () => {
  const { access, position, count } = await historyOf([moment(1, 1)], [moment(1, 2)]);
  const [remove, refusal] = [access.bucket.delete.bind(access.bucket), new Error("AccessDenied")];
  access.bucket.delete = () => Promise.reject(refusal);
  let readBytes = 0;
  const counted = { ...access, onBytes: (bytes: number) => (readBytes += bytes) };
  const { upkeep, errors, runUntil } = upkeepOf(counted, position, 0);

  await runUntil(3_600_000);
  expect([readBytes, errors.length, upkeep.failure]).toEqual([0, 7, refusal]);

  access.bucket.delete = remove;
  await runUntil(7_200_000);
  expect([await count(), upkeep.failure]).toEqual([1, undefined]);
});

test.each([
  ["one new base if the newest is damaged too", true],
  ["no new base if the newest is intact", false],
])(
  "a damaged old base is reported once, asks for %s, and nothing is pruned behind it",
  async (_, isNewestDamaged) => {
    const { access, position } = await historyOf([moment(1, 1)], [moment(1, 2)], [moment(1, 3)]);
    for (const { key } of position.bases.slice(0, isNewestDamaged ? 3 : 2))
      await access.bucket.put(key, Readable.from([Buffer.from("damaged")]), access.signal);
    const bases = await listAll(access, position.history);
    const { errors, runUntil } = upkeepOf(access, { ...position, bases, chain: bases.slice(-1) }, 1);

    await runUntil(180_000);

    expect(errors).toMatchObject([
      isNewestDamaged ? { key: bases[2]?.key } : { cause: { key: bases[1]?.key } },
    ]);
    expect(errors[0] instanceof DamagedFileError).toBe(isNewestDamaged);
    expect(await listAll(access, position.history)).toEqual(bases);
  },
);
