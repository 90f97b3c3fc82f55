/* Chooses the events of a life. */
import { Choices } from "../model/choices.ts";
import { type Life, type Manner, PARTS_COUNT, READS, RECORDS_COUNT, WRITES } from "./life.ts";
import { END, type Oracle } from "./oracle.ts";
import { type Entry, FAULTS, type Release } from "./releases.ts";
import { numberedKey } from "./tracked.ts";

export interface Program {
  readonly seed: number;
  readonly startsCount: number;
  readonly hasKills?: boolean;
}

export async function liveRandomly(
  life: Life,
  { seed, startsCount, hasKills = false }: Program,
): Promise<void> {
  const choices = new Choices(seed);
  const tried: Release[] = [];
  for (let count = 0; count < startsCount; count += 1) {
    const release = tried.length > 0 && choices.below(8) === 0 ? choices.one(tried) : callOf(life, choices);
    tried.push(release);
    const peer = choices.below(2);
    await life.start(release, { peer, ...mannerOf(life, choices, { release, hasKills, peer }) });
    if (choices.below(5) === 0) await life.startBare(choices.below(2));
    await useHandles(life, choices);
    if (choices.below(3) === 0) await life.mend();
    if (choices.below(4) === 0) await life.snapshot();
    if (choices.below(7) === 0 && life.snapshots.size > 0) {
      await life.rollback(
        choices.one([...life.snapshots.keys()]),
        choices.one([undefined, ...life.running.slice(-1)]),
      );
      await useHandles(life, choices);
    }
  }
  await life.compare();
}

async function useHandles(life: Life, choices: Choices): Promise<void> {
  for (let count = 0; count < 3 && life.running.length > 0; count += 1) {
    const running = choices.one(life.running.slice(-choices.one([1, 3, 100])));
    await life.read(running, choices.one(READS), choices.below(RECORDS_COUNT));
    await life.write(running, choices.one(WRITES), choices.below(RECORDS_COUNT), choices.below(4));
    if (choices.below(3) === 0) await life.watch(running);
  }
}

function mannerOf(
  life: Life,
  choices: Choices,
  { release, hasKills, peer }: { release: Release; hasKills: boolean; peer: number },
): Manner {
  const kind = choices.below(10);
  if (kind === 0) return { dryRun: true };
  if (kind < 4) return { stopsAt: choices.one([1, 17]), isKilled: hasKills };
  // A faulty or a missing function could meet a record that is written meanwhile.
  if (life.oracle.pending(release).some(({ state }) => state === "retired")) return {};
  if (kind > 6 || release.list.some(({ fault }) => fault !== undefined)) return {};
  const list = release.list.filter(({ state }) => state !== "upcoming");
  const longer = { ...release, list: [...list, { name: `rival${list.length}` }] };
  const meanwhile = choices.one([
    () => useHandles(life, choices),
    () => useHandles(life, choices),
    () => life.spoil(),
    // In the same process, the rival would wait for the paused call.
    () => life.start(choices.one([release, longer]), { peer: 1 - peer }),
  ]);
  return { meanwhile };
}

/** Some calls declare several collections, and some functions of "things" use the database. */
function callOf(life: Life, choices: Choices): Release {
  const { list, ...rest } = releaseOf(life.oracle, choices, RECORDS_COUNT);
  const alsoOf = (): Entry["also"] =>
    choices.below(25) === 0 ? "writes" : choices.one([undefined, undefined, "reads"] as const);
  const release = { ...rest, list: list.map((entry) => ({ ...entry, also: alsoOf() })) };
  if (choices.below(3) > 0) return release;
  const names = choices.one([["parts"], ["parts"], ["parts", "extras"]]);
  const others = names.map((name) => [name, releaseOf(life.oracleOf(name), choices, PARTS_COUNT)]);
  return { ...release, others: Object.fromEntries(others) };
}

/** Mostly the next release. A name follows from its place, so a later release runs what an earlier one has announced. */
function releaseOf(oracle: Oracle, choices: Choices, recordsCount: number): Release {
  const list = [...oracle.begun.keys()].map((name) => entryOf(name, choices, recordsCount));
  for (let count = choices.one([0, 1, 1, 1, 2]); count > 0; count -= 1)
    list.push(entryOf(`m${list.length}`, choices, recordsCount));
  const finishedCount = [...oracle.begun.values()].filter((position) => position === END).length;
  const retiredCount = choices.one([0, 0, 0, finishedCount, choices.below(list.length + 1)]);
  list.splice(
    0,
    retiredCount,
    ...list.slice(0, retiredCount).map(({ name }) => ({ name, state: "retired" as const })),
  );
  const at = choices.below(list.length + 1);
  const blunders = [
    () => list.splice(at, 1, entryOf("renumbered", choices, recordsCount)),
    () => list.splice(at, 0, entryOf("late", choices, recordsCount)),
    () => list.push(...list.splice(at, 1)),
    () => list.splice(at),
    () => list.push(...list.splice(at).map(({ name }) => ({ name, state: "upcoming" as const }))),
  ];
  if (choices.below(4) === 0) choices.one(blunders)();
  for (let count = choices.below(3); count > 0; count -= 1)
    list.push({ name: `m${list.length}`, state: "upcoming" });
  return {
    list: list.filter(({ name }, place) => list.findIndex((other) => other.name === name) === place),
    indexes: (["serial", "group", "both"] as const).filter(() => choices.below(3) === 0),
    validates: choices.below(3) > 0,
  };
}

function entryOf(name: string, choices: Choices, recordsCount: number): Entry {
  const keys = [0, 1].map(() => numberedKey(choices.below(recordsCount)));
  return {
    name,
    // Only handles write records of group 3.
    group: choices.one([undefined, undefined, 1, 3]),
    shift: choices.one([0, 0, 0, 1, -1, 100]),
    fault: choices.below(4) === 0 ? { type: choices.one(FAULTS), keys } : undefined,
  };
}
