/* One process of the app. It keeps the handle of each release that it has started, with a watcher. */
import type { CollectionProgress, KeyedRecord } from "@holdfast/collection";
import type { Collection, Database } from "../../../src/index.ts";
import type { Subject } from "../../order/world.ts";
import type { Pair } from "./oracle.ts";
import type { changed, Entry, INDEXES, Release, Thing } from "./releases.ts";

export interface Start {
  readonly id: number;
  readonly release: Release;
  readonly dryRun?: boolean | undefined;
  /** The call has no options. `release` is what the model expects it to inherit. */
  readonly isBare?: boolean | undefined;
  /** The rehearsal of "things" waits at its first record, until `resume`. */
  readonly pauses?: boolean | undefined;
  /** The pass over "things" ends once it has done so many records: by its signal, or by a kill. */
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
  let parts: Collection;
  /** Each call of a function since the last `start` or `resume`. */
  let calls: string[] = [];
  /** It grows whenever the functions of an earlier start may rightly run again. */
  let round = 0;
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
  const optionsOf = (collection: string, release: Release, { pauses }: Start, wait?: () => unknown) => {
    const seen = new Set<string>();
    const functionOf = (entry: Entry) => async (thing: Thing, key: string) => {
      await wait?.();
      calls.push(`${collection} ${key} ${entry.name}`);
      if (entry.also !== undefined)
        await Promise.allSettled([entry.also === "writes" ? db.put("note", key) : parts.get(key)]);
      // Each function has a state: it marks a record that it gets again. That is allowed beside other writers, so not after a pause.
      const [result, id] = [change(entry, thing, key), `${round} ${key} ${entry.name}`];
      const isRepeat = seen.has(id) && result !== thing && !pauses;
      seen.add(id);
      return isRepeat ? { ...result, isRepeat } : result;
    };
    return {
      migrations: release.list.map((entry) => ({
        name: entry.name,
        ...(entry.state === undefined ? { change: functionOf(entry) } : { [entry.state]: true }),
      })),
      indexes: Object.fromEntries((release.indexes ?? []).map((name) => [name, indexes[name]])),
      validator: release.validates ? { "~standard": { version: 1, vendor: "test", validate } } : undefined,
    };
  };
  /** Resolves with the result for each collection. */
  const declare = async (start: Start, wait: () => unknown): Promise<{ things: unknown }> => {
    const { release, dryRun, isBare, stopsAt = Infinity, isKilled } = start;
    if (isBare) {
      round += 1;
      return { things: await db.collection("things") };
    }
    const stop = new AbortController();
    const ofCall: object = {
      dryRun,
      signal: stop.signal,
      onProgress({ collection, task, doneCount }: CollectionProgress): void {
        if (collection !== "things" || task !== "migration" || doneCount < stopsAt) return;
        if (isKilled) die();
        else stop.abort();
      },
    };
    const things: object = optionsOf("things", release, start, wait);
    if (release.others === undefined)
      return { things: await db.collection("things", { ...things, ...ofCall }) };
    const others = Object.entries(release.others).map(([name, own]) => [name, optionsOf(name, own, start)]);
    return await db.collections({ ...(Object.fromEntries(others) as object), things }, ofCall);
  };
  const run = async (start: Start, wait: () => unknown) => {
    const results = await declare(start, wait);
    if (start.dryRun) return { work: results };
    const things = results.things as Collection<Thing>;
    const watcher = things.watch();
    await watcher.ready;
    handles.set(start.id, { things, watcher });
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
    async open(folder: string, volume: object | undefined) {
      db = await open(folder, { volume });
      parts = await db.collection("parts", { anyShape: true });
    },
    calls: async () => calls,
    close: async () => await db?.close(),
    start: (start: Start) =>
      new Promise<Outcome>((resolve) => {
        let gate: Promise<void> | undefined;
        const pause = (): Promise<void> =>
          (gate ??= new Promise((resume) => {
            paused = { resume, outcome };
            resolve({ isPaused: true });
          }));
        calls = [];
        const outcome: Promise<Outcome> = outcomeOf(run(start, () => start.pauses && pause()));
        void outcome.then((ending) => {
          // A rollback runs the functions again, and nobody would resume it.
          gate ??= Promise.resolve();
          resolve(ending);
        });
      }),
    resume() {
      calls = [];
      paused.resume();
      return paused.outcome;
    },
    rollback(id: number, snapshot: string) {
      round += 1;
      const { things } = handleOf(id);
      return outcomeOf(things.rollback(snapshot).then(() => ({})));
    },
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
