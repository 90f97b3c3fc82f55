/* One process of the app. It keeps the handle of each release that it has started, with a watcher. */
import type { CollectionProgress, KeyedRecord } from "@holdfast/collection";
import type { Collection, Database } from "../../../src/index.ts";
import type { Subject } from "../../order/world.ts";
import type { Pair } from "./oracle.ts";
import type { changed, INDEXES, Release, Thing } from "./releases.ts";

export interface Start {
  readonly id: number;
  readonly release: Release;
  readonly dryRun?: boolean | undefined;
  /** The rehearsal waits at its first record, until `resume`. */
  readonly pauses?: boolean | undefined;
  /** The pass ends once it has done so many records: by its signal, or by a kill in its next step. */
  readonly stopsAt?: number | undefined;
  readonly isKilled?: boolean | undefined;
}

/** Empty if the start has given a handle. */
export interface Outcome {
  readonly code?: string;
  readonly problems?: readonly string[];
  readonly work?: unknown;
  readonly isPaused?: true;
}

export type App = ReturnType<typeof appOf>;

type Handle = {
  readonly things: Collection<Thing>;
  readonly watcher: ReturnType<Collection<Thing>["watch"]>;
};

type Parts = { readonly die: () => void; readonly change: typeof changed; readonly indexes: typeof INDEXES };

/** Processes get this function as text, so it uses no outer name. */
export function appOf({ open }: Subject, { die, change, indexes }: Parts) {
  let db: Database;
  let paused: { readonly resume: () => void; readonly outcome: Promise<Outcome> };
  const handles = new Map<number, Handle>();
  const handleOf = (id: number): Handle => handles.get(id) as Handle;
  const pairsOf = async (records: AsyncIterable<KeyedRecord<Thing>> | Iterable<KeyedRecord<Thing>>) => {
    const pairs: Pair[] = [];
    for await (const { key, value } of records) pairs.push([key, value]);
    return pairs;
  };
  const validate = (value: unknown) =>
    Object(value).isBad ? { issues: [{ message: "is bad" }] } : { value };
  const run = async ({ id, release, dryRun, stopsAt = Infinity, isKilled }: Start, wait: () => unknown) => {
    const stop = new AbortController();
    let isDoomed = false;
    const options = {
      migrations: release.list.map((entry) => {
        if (entry.state !== undefined) return { name: entry.name, [entry.state]: true };
        const own = async (thing: Thing, key: string): Promise<Thing> => {
          if (isDoomed) die();
          await wait();
          return change(entry, thing, key);
        };
        return { name: entry.name, change: own };
      }),
      indexes: Object.fromEntries((release.indexes ?? []).map((name) => [name, indexes[name]])),
      validator: release.validates ? { "~standard": { version: 1, vendor: "test", validate } } : undefined,
      dryRun,
      signal: stop.signal,
      onProgress({ task, doneCount }: CollectionProgress): void {
        if (task !== "migration" || doneCount < stopsAt) return;
        if (isKilled) isDoomed = true;
        else stop.abort();
      },
    };
    const things = await db.collection<Thing>("things", options as object);
    if (dryRun) return { work: things };
    const watcher = things.watch();
    await watcher.ready;
    handles.set(id, { things, watcher });
    return {};
  };
  const outcomeOf = (work: Promise<Outcome>): Promise<Outcome> =>
    work.catch(({ code, stack, problems }) => ({
      code: code ?? stack,
      ...(problems && {
        problems: problems.map((each: Record<string, string>) => `${each["key"]} ${each["code"]}`),
      }),
    }));
  return {
    open: async (folder: string, volume: object | undefined) => void (db = await open(folder, { volume })),
    close: async () => await db?.close(),
    start: (start: Start) =>
      new Promise<Outcome>((resolve) => {
        let gate: Promise<void> | undefined;
        const pause = (): Promise<void> =>
          (gate ??= new Promise((resume) => {
            paused = { resume, outcome };
            resolve({ isPaused: true });
          }));
        const outcome: Promise<Outcome> = outcomeOf(run(start, () => start.pauses && pause()));
        void outcome.then(resolve);
      }),
    resume: () => (paused.resume(), paused.outcome),
    rollback: (id: number, snapshot: string) =>
      outcomeOf(
        handleOf(id)
          .things.rollback(snapshot)
          .then(() => ({})),
      ),
    get: (id: number, key: string) => handleOf(id).things.get(key),
    getWithin: (id: number, key: string) => db.transaction((own) => own.in(handleOf(id).things).get(key)),
    page: async (id: number, from: string) =>
      pairsOf((await handleOf(id).things.page({ from, limit: 5 })).items),
    scan: (id: number) => pairsOf(handleOf(id).things.scan()),
    query: async (id: number, group: number) =>
      pairsOf((await handleOf(id).things.by("group").page({ from: group, to: group, limit: 1000 })).items),
    scanIndex: (id: number, group: number) =>
      pairsOf(handleOf(id).things.by("group").scan({ from: group, to: group })),
    put: (id: number, key: string, thing: Thing) => handleOf(id).things.put(key, thing),
    putWithin: (id: number, key: string, thing: Thing) =>
      db.transaction((own) => own.in(handleOf(id).things).put(key, thing)),
    update: async (id: number, key: string, thing: Thing) =>
      void (await handleOf(id).things.update(key, ({ steps }) => ({ ...thing, steps }))),
    delete: (id: number, key: string) => handleOf(id).things.delete(key),
    /** The records that the watcher delivers until the deletion of a key, or until it fails. */
    async watch(id: number, lastKey: string): Promise<{ things: Thing[]; code?: string }> {
      const things: Thing[] = [];
      try {
        for (;;) {
          const { value: event } = await handleOf(id).watcher.next();
          if (event === undefined) return { things, code: "ended" };
          if (event.value !== undefined) things.push(event.value);
          else if (event.key === lastKey) return { things };
        }
      } catch (error) {
        const { code, facts } = Object(error);
        return { things, code: facts?.reason === "trimmed" ? "trimmed" : code };
      }
    },
  };
}
