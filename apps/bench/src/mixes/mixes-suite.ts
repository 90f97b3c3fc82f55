/*
 * Mixes: processes that read and write the same keys through `open`, beside better-sqlite3 and lmdb.
 *
 * Each store is loaded once for each set of keys. Each run has a copy of those files, and new processes. These are measured
 * young, and again warm.
 */
import { cp, open, readdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import { type Program, startProgram } from "../programs.ts";
import { type Row, rowOf, type Timeline } from "../contest.ts";
import { withDirectory } from "../scratch.ts";
import { type Figure, FIGURES, type Outcomes, RATE } from "./figures.ts";
import { type KeySet, type Mix, MIXES } from "./mixes.ts";
import {
  type Age,
  AGES,
  type Order,
  type Outcome,
  type Setting,
  STORE_NAMES,
  type StoreName,
} from "./orders.ts";
import { ratesOf, timelineOf } from "./seconds.ts";

/** Work of the suite. */
export interface MixesSizes {
  readonly rounds: number;
  readonly keysCount: number;
  /** The time of young processes, from their first call. */
  readonly young: { readonly fromMs: number; readonly durationMs: number };
  /** Calls before the time of warm processes. They compile the code and fill the caches, and Holdfast notices the contention. */
  readonly warmUpMs: number;
  readonly durationMs: number;
  /** The names of the mixes, the ages and the stores; by default all. */
  readonly ages?: readonly Age[] | undefined;
  readonly mixes?: readonly string[] | undefined;
  readonly stores?: readonly StoreName[] | undefined;
  /** In place of each mix's own number. */
  readonly processesCount?: number | undefined;
  /** Each thread of the measured processes writes a profile of its processor time to this folder. */
  readonly profileFolder?: string | undefined;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

/** More processes than these warm up for longer: each compiles the code and fills its caches, on the same processors. */
const USUAL_PROCESSES_COUNT = 4;

/** The peers are native code, and reach their rate within a second. Ours has to be compiled first. */
const PEERS_WARM_UP_SHARE = 1 / 8;

type OutcomesByAge = ReadonlyMap<Age, Outcomes>;

/** The runs of a mix, by store. */
type Runs = ReadonlyMap<StoreName, readonly OutcomesByAge[]>;

/** Measures the rows. They are ordered by the kind of figure, so the rates of all mixes stand together. */
export function measureMixes(sizes: MixesSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const stores = STORE_NAMES.filter((store) => sizes.stores?.includes(store) ?? true);
    const loaded = loader(directory, sizes);
    const measured: (readonly [Mix, Runs])[] = [];
    for (const mix of chosenMixes(sizes)) {
      const keys = { shape: mix.shape, count: mix.keysFactor * sizes.keysCount };
      const runs = new Map(stores.map((store): [StoreName, OutcomesByAge[]] => [store, []]));
      for (let round = 0; round < sizes.rounds; round += 1)
        for (const [store, outcomes] of runs)
          outcomes.push(await runMix(mix, await loaded(store, keys), sizes));
      measured.push([mix, runs]);
    }
    return FIGURES.flatMap((figure) =>
      chosenAges(sizes).flatMap((age) =>
        measured
          .filter(([mix]) => figure.isOf?.(mix) ?? true)
          .flatMap(([mix, runs]) => {
            const rows = rowsOf({ figure, age, mix }, runs);
            const [first, ...others] = rows;
            // The last age has the seconds of the earlier one too.
            if (first === undefined || figure !== RATE || age !== chosenAges(sizes).at(-1)) return rows;
            return [{ ...first, timelines: timelinesOf(mix, age, runs) }, ...others];
          }),
      ),
    );
  });
}

function chosenAges({ ages }: MixesSizes): readonly Age[] {
  return AGES.filter((age) => ages?.includes(age) ?? true);
}

function chosenMixes({ mixes, processesCount }: MixesSizes): readonly Mix[] {
  const chosen = MIXES.filter(({ name }) => mixes?.includes(name) ?? true);
  if (processesCount === undefined) return chosen;
  return chosen.map((mix) => ({
    ...mix,
    title: `${mix.name} in ${processesCount}`,
    processesCount,
    goal: undefined,
    hasBlocker: mix.hasBlocker && processesCount > 1,
  }));
}

/** The function that gives a store with all its keys, closed. */
function loader(directory: string, sizes: MixesSizes): (store: StoreName, keys: KeySet) => Promise<Setting> {
  const modules = new Map<StoreName, string>();
  const folders = new Set<string>();
  return async (store, keys) => {
    const module = modules.get(store) ?? (await moduleOf(store, directory, sizes));
    modules.set(store, module);
    const setting = { store, module, keys, folder: join(directory, `${store}-${keys.shape}-${keys.count}`) };
    if (folders.has(setting.folder)) return setting;
    const child = await startWorker(setting, []);
    await ask(child, { type: "load" }).finally(() => child.stop("disconnect"));
    // Closing ends a load, and leaves merges to the next opening. They are no part of a mix.
    const auditor = await startWorker(setting, []);
    const mergesMs = store === "holdfast" ? sizes.warmUpMs : 0;
    await Promise.all([ask(auditor, { type: "audit" }), sleep(mergesMs)]).finally(() =>
      auditor.stop("disconnect"),
    );
    folders.add(setting.folder);
    return setting;
  };
}

async function moduleOf(store: StoreName, directory: string, sizes: MixesSizes): Promise<string> {
  if (store === "better-sqlite3") return sqliteModule();
  // A profile of the workspace's modules names their files.
  if (store === "lmdb" || sizes.profileFolder !== undefined) return fileURLToPath(import.meta.resolve(store));
  const command = sizes.command ?? (await installPackage(directory));
  return moduleBeside(command);
}

function runMix(mix: Mix, loaded: Setting, sizes: MixesSizes): Promise<OutcomesByAge> {
  return withDirectory(async (directory) => {
    const setting = { ...loaded, folder: join(directory, "data") };
    await copyDurably(loaded.folder, setting.folder);
    const { profileFolder, durationMs } = sizes;
    const share = loaded.store === "holdfast" ? 1 : PEERS_WARM_UP_SHARE;
    const warmUpMs = share * sizes.warmUpMs * Math.max(1, mix.processesCount / USUAL_PROCESSES_COUNT);
    const flags =
      profileFolder === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${resolve(profileFolder)}`];
    const children: Program[] = [];
    try {
      // One after the other: the first process is Holdfast's first server.
      while (children.length < mix.processesCount) children.push(await startWorker(setting, flags));
      const times = { young: sizes.young, warm: { fromMs: warmUpMs, durationMs } };
      const beganMs = Date.now();
      const outcomes = new Map<Age, Outcomes>();
      let all: readonly Outcome[] = [];
      for (const age of chosenAges(sizes)) {
        const countFromMs = Math.max(beganMs + times[age].fromMs, Date.now());
        const run = {
          type: "run",
          work: mix,
          originMs: beganMs,
          countFromMs,
          durationMs: times[age].durationMs,
        } as const;
        all = await Promise.all(
          children.map((child, index) =>
            ask<Outcome>(child, { ...run, writer: index + 1, isBlocker: mix.hasBlocker && index === 0 }),
          ),
        );
        const counted = mix.hasBlocker ? all.slice(1) : all;
        const counts = counted.map(({ callsBySecond }) => callsBySecond);
        outcomes.set(age, { all, counted, rates: ratesOf(counts, countFromMs + run.durationMs - beganMs) });
      }
      if (mix.write === "transaction") await checkUpdates(children, all);
      return outcomes;
    } finally {
      await Promise.all(children.map((child) => child.stop("disconnect")));
    }
  });
}

/** Otherwise the kernel would write the copy during the run. */
async function copyDurably(source: string, target: string): Promise<void> {
  await cp(source, target, { recursive: true });
  for (const name of await readdir(target)) {
    const file = await open(join(target, name));
    await file.sync().finally(() => file.close());
  }
}

async function checkUpdates(children: readonly Program[], outcomes: readonly Outcome[]): Promise<void> {
  const [auditor] = children;
  const made = outcomes.reduce((sum, { updatesCount }) => sum + updatesCount, 0);
  const found = auditor && (await ask<number>(auditor, { type: "audit" }));
  if (found !== made) throw new Error(`transactions made ${made} updates, but the items have ${found}`);
}

async function startWorker(setting: Setting, flags: readonly string[]): Promise<Program> {
  return (await startProgram("mixes/worker-process.js", [JSON.stringify(setting)], flags)).child;
}

async function ask<T>(child: Program, order: Order): Promise<T> {
  return JSON.parse(await child.ask(JSON.stringify(order))) as T;
}

function timelinesOf(mix: Mix, age: Age, runs: Runs): readonly Timeline[] {
  return [...runs].flatMap(([store, rounds]) => {
    const rates = rounds.map((round) => round.get(age)?.rates ?? []);
    return timelineOf(`${mix.title} (${store})`, rates) ?? [];
  });
}

/** One row beside the peers, with the goal at the better one. Without Holdfast, each peer has a row that names it. */
function rowsOf(
  { figure, age, mix }: { readonly figure: Figure; readonly age: Age; readonly mix: Mix },
  runs: Runs,
): readonly Row[] {
  const about = {
    row: `${figure.name}, ${age}: ${mix.title}`,
    unit: figure.unit,
    isLowerBetter: figure.isLowerBetter,
  };
  const { holdfast: ours, ...peers } = Object.fromEntries(
    Array.from(
      runs,
      ([store, rounds]) => [store, rounds.flatMap((round) => round.get(age) ?? []).map(figure.of)] as const,
    ),
  );
  if (ours === undefined)
    return Object.entries(peers).map(([store, values]) =>
      rowOf({ ...about, row: `${about.row} (${store})` }, values, {}),
    );
  const row = rowOf(about, ours, peers);
  const better = Object.keys(row.ratios).find((store) => row.ratios[store] === row.ratio);
  if (figure !== RATE || mix.goal === undefined || better === undefined) return [row];
  return [{ ...row, goals: { [better]: mix.goal } }];
}
