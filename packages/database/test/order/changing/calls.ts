/* The calls of these programs. Each changes the expected content when it is made, since calls keep their order. */
import { EventEmitter, on } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as fc from "fast-check";
import type { EncodedEntry } from "@holdfast/datasets";
import { all } from "../../stage.ts";
import { BALLAST, entriesOf, type Item, KEYS, type Part } from "./content.ts";
import type { Handle, World } from "./world.ts";

/** One step of a program. The program goes on when its promise resolves. */
export interface Step {
  run(world: World): unknown;
  toString(): string;
}

/** A handle with one of its datasets. */
interface View {
  readonly world: World;
  readonly handle: Handle;
  readonly items: Handle["items"][Part];
  readonly model: Map<string, Item>;
  /** A value of the model as this handle takes and gives it. */
  readonly own: (value: unknown) => unknown;
  /** The item that a put of this handle makes. */
  readonly itemOf: (value: unknown) => Item;
  /** The errors that a read of these keys may have. */
  readonly excuses: (keys: readonly string[]) => readonly string[];
  readonly expect: (
    call: Promise<unknown>,
    expected: unknown,
    excuses?: readonly string[],
  ) => Promise<unknown>;
}

const UNREADABLE = "ERR_HOLDFAST_DECODING";
const HOUR_MS = 3_600_000;

const TEXTS = ["", "7", "Köln \u{1F600}", `\uFEFF${"name;city\n".repeat(30)}`];
const PLAIN = [...TEXTS, 0, 5, 1.5, null, { count: 5, list: [1, { b: 2, a: 1 }] }];
const RICH = [new Date(1815), new Map([[1n, new Set(["a"])]]), [undefined], Uint8Array.of(0, 255)];

export const slot: fc.Arbitrary<number> = fc.constantFrom(0, 0, 1, 2);
export const key: fc.Arbitrary<string> = fc.constantFrom("ka", ...KEYS);
export const plainValue: fc.Arbitrary<unknown> = fc.constantFrom<unknown>(...PLAIN);

/** Each handle takes one of the values that its encoding has. */
const choice = fc.nat(255);

function viewOf(world: World, handle: Handle, part: Part, text: string): View {
  const [encoding, model] = [handle.options[part], world.content[part]];
  const isStructured = encoding === "structured";
  return {
    world,
    handle,
    items: handle.items[part],
    model,
    own: (value) =>
      encoding === "bytes" && typeof value === "string" ? new TextEncoder().encode(value) : value,
    itemOf: (value) => ({ value, isStructured: RICH.some((rich) => rich === value) }),
    excuses: (keys) =>
      !isStructured && keys.some((name) => model.get(name)?.isStructured) ? [UNREADABLE] : [],
    expect: (call, expected, excuses) => world.expect(text, call, expected, excuses),
  };
}

function valueOf({ handle, items }: View, number: number): unknown {
  const isRich = handle.options.values === "structured";
  const values = items === handle.items.texts ? TEXTS : [...PLAIN, ...(isRich ? RICH : [])];
  return values[number % values.length];
}

/** A step of whichever handle is open, beginning the search at a slot. A write looks for one that may write. */
function call<Given extends unknown[]>(
  [name, access]: readonly [string, "reads" | "writes"],
  given: fc.Arbitrary<Given>,
  make: (view: View, ...given: Given) => unknown,
): fc.Arbitrary<Step> {
  return fc
    .tuple(slot, fc.constantFrom<Part>("values", "values", "texts"), given)
    .map(([from, part, own]) => {
      const text = `${from}.${part}.${name}(${own.map((each) => JSON.stringify(each)).join()})`;
      const run = (world: World): unknown => {
        const open = [...world.handles.slice(from), ...world.handles].filter(
          (handle) => handle !== undefined,
        );
        const handle = open.find(({ options }) => access === "reads" || !options.readOnly);
        if (handle !== undefined) return make(viewOf(world, handle, part, text), ...own);
        const refused = open[0]?.items[part].delete("ka");
        return refused && void world.expect(text, refused, "ERR_HOLDFAST_READ_ONLY");
      };
      return { run, toString: () => text };
    });
}

const put = call(
  ["put", "writes"],
  fc.tuple(key, choice, fc.constantFrom("plain", "plain", "plain", "expires", "ended", "ephemeral", "keeps")),
  (view, name, number, life) => {
    const { items, model, handle } = view;
    const [value, before] = [valueOf(view, number), model.get(name)];
    const [options, lifetime] = {
      plain: [{}, {}] as const,
      expires: [{ expiresMs: HOUR_MS }, { expires: true }] as const,
      ended: [{ expiresAtMs: 1 }, {}] as const,
      ephemeral: [{ ephemeral: true }, { owner: handle }] as const,
      keeps: [{ keepLifetime: true }, { expires: before?.expires === true, owner: before?.owner }] as const,
    }[life];
    view.world.hasEphemeral ||= life === "ephemeral";
    if (life === "ended") model.delete(name);
    else model.set(name, { ...view.itemOf(value), ...lifetime });
    void view.expect(items.put(name, view.own(value), options), undefined);
  },
);

const get = call(["get", "reads"], fc.tuple(key), ({ items, model, own, excuses, expect }, name) => {
  void expect(items.get(name), own(model.get(name)?.value), excuses([name]));
});

const lifetime = call(["lifetime", "reads"], fc.tuple(key), ({ items, model, expect }, name) => {
  const item = model.get(name);
  const seen = items.lifetime(name).then((life) => life && [life.expiresMs !== undefined, life.ephemeral]);
  void expect(seen, item && [item.expires === true, item.owner !== undefined]);
});

const setLifetime = call(["setLifetime", "writes"], fc.tuple(key, fc.boolean()), (view, name, expires) => {
  const item = view.model.get(name);
  if (item !== undefined) view.model.set(name, { ...item, expires, owner: undefined });
  void view.expect(view.items.setLifetime(name, expires ? { expiresMs: HOUR_MS } : {}), item !== undefined);
});

const remove = call(["delete", "writes"], fc.tuple(key), ({ items, model, expect }, name) => {
  model.delete(name);
  void expect(items.delete(name), undefined);
});

const increment = call(["increment", "writes"], fc.tuple(key), ({ handle, items, model, expect }, name) => {
  const [item = { value: 0 }, isText] = [model.get(name), items === handle.items.texts];
  const before = isText && /^\d+$/.test(String(item.value)) ? Number(item.value) : item.value;
  if (typeof before !== "number" || !Number.isInteger(before))
    return void expect(items.increment(name), "ERR_HOLDFAST_NOT_A_COUNTER");
  model.set(name, { ...item, value: isText ? String(before + 1) : before + 1, isStructured: false });
  return void expect(items.increment(name), before + 1);
});

/** The usual loop needs one attempt, because nobody else writes. */
const swap = call(["get and compareAndSet", "writes"], fc.tuple(key, choice), async (view, name, number) => {
  const { items, model, own } = view;
  if (view.excuses([name]).length > 0) return;
  const value = valueOf(view, number);
  model.set(name, view.itemOf(value));
  await view.expect(
    items.get(name).then((found) => items.compareAndSet(name, found, own(value))),
    true,
  );
});

const count = call(["count", "reads"], fc.tuple(fc.boolean()), ({ handle, items, model, expect }, isWide) => {
  const ballastCount = isWide && items === handle.items.values ? BALLAST.length : 0;
  void expect(items.count(isWide ? { to: "l" } : { prefix: "k" }), ballastCount + model.size);
});

const paging = call(
  ["page", "reads"],
  fc.tuple(fc.constantFrom(1, 2), fc.boolean()),
  (view, limit, reverse) => {
    const walk = async (): Promise<unknown> => {
      const entries: EncodedEntry<unknown>[] = [];
      for (let missing = 0; missing === 0;) {
        const last = entries.at(-1)?.key;
        const page = await view.items.page({
          prefix: "k",
          limit,
          reverse,
          [reverse ? "before" : "after"]: last,
        });
        entries.push(...page);
        missing = limit - page.length;
      }
      return (reverse ? entries.reverse() : entries).map((entry) => [entry.key, entry.value]);
    };
    const expected = entriesOf(view.model).map(([name, value]) => [name, view.own(value)]);
    return view.expect(walk(), expected, view.excuses(KEYS));
  },
);

/** It stops after its first item, and goes on at the end of the program or at {@link finishScan}. */
const beginScan = call(["scan", "reads"], fc.tuple(), async ({ world, handle }) => {
  const { items, model, excuses, expect } = viewOf(world, handle, "values", "the first step of a scan");
  const steps = items.scan({ to: "l" });
  const expected = [BALLAST.length - 1, entriesOf(model)];
  world.scans.push({ handle, steps, expected, excuses: excuses(KEYS) });
  await expect(
    steps.next().then(({ value }) => value?.key),
    BALLAST[0],
  );
});

export async function finishScan(world: World): Promise<void> {
  const scan = world.scans.shift();
  if (scan === undefined) return;
  const rest = async (): Promise<unknown> => {
    const entries: unknown[] = [];
    let ballastCount = 0;
    for await (const entry of scan.steps)
      if (entry.key === BALLAST[ballastCount + 1]) ballastCount += 1;
      else entries.push([entry.key, entry.value]);
    return [ballastCount, entries];
  };
  const isOpen = world.handles.includes(scan.handle);
  const expected = isOpen ? scan.expected : "ERR_HOLDFAST_CLOSED";
  await world.expect("the rest of a scan", rest(), expected, [...scan.excuses, "ERR_HOLDFAST_SCAN_EXPIRED"]);
}

/** In each run, other code increments a key that the body has read, and the body reads that key and another one through the database. */
const transaction = call(
  ["transaction", "writes"],
  fc.tuple(key, choice, fc.constantFrom("get", "count", "page", "transaction", "put"), fc.boolean()),
  async (view, name, number, helper, isContended) => {
    const { handle, items, model, own, expect } = view;
    const { db } = handle;
    const [requests, increments] = [new EventEmitter(), [] as Promise<number>[]];
    const serving = (async () => {
      for await (const [isLast] of on(requests, "request")) {
        if (isLast === true) return;
        increments.push(db.increment("stock"));
      }
    })();
    const helpers = {
      get: () => db.get("stock"),
      count: () => db.count(),
      page: () => db.page({ limit: 3 }),
      transaction: () => db.transaction((inner) => inner.get("stock")),
      put: () => db.put("status", number),
    };
    const sell = async (): Promise<unknown> => {
      await db.put("stock", 0);
      const had = await db.transaction(async (inner) => {
        const stock = Number(await inner.get("stock"));
        if (isContended) requests.emit("request");
        await nextTurn();
        await helpers[helper]();
        inner.put("stock", stock - 1);
        inner.in(items).put(name, own(value));
        return await items.has(name);
      });
      await Promise.all(increments);
      return [had, Number(await db.get("stock")) - increments.length];
    };
    const [value, had] = [valueOf(view, number), model.has(name)];
    model.set(name, view.itemOf(value));
    await expect(sell(), [had, -1]);
    requests.emit("request", true);
    await serving;
  },
);

const job = call(
  ["job", "writes"],
  fc.tuple(key, fc.constantFrom("add", "add", "add in a transaction", "remove", "work")),
  async ({ world, handle: { db }, expect }, id, verb) => {
    const [{ jobs }, queue] = [world.content, await db.queue("jobs")];
    const isWaiting = jobs.includes(id);
    if (verb === "remove") {
      if (isWaiting) jobs.splice(jobs.indexOf(id), 1);
      return void expect(queue.remove(id), isWaiting);
    }
    if (verb !== "work") {
      if (!isWaiting) jobs.push(id);
      if (verb === "add") return void expect(queue.add(0, { id }), { id, isNew: !isWaiting });
      const added = db.transaction((inner) => inner.in(queue).add(0, { id }));
      return await expect(added, { id, isNew: !isWaiting });
    }
    await world.settleCalls();
    const [due, started] = [jobs.splice(0), [] as string[]];
    const work = async (): Promise<unknown> => {
      if (due.length > 0 && (await queue.counts()).waiting === due.length)
        await new Promise((ended) => {
          const options = { replaces: "program" };
          queue.work(() => started.push("by a replaced worker"), options);
          const worker = queue.work(
            (next) => void (started.push(next.id) >= due.length && ended(worker.close())),
            options,
          );
        });
      return [started, (await queue.counts()).waiting];
    };
    return await expect(work(), [due, 0]);
  },
);

/** Any handle tries it, and one that only reads must refuse. Without points, it is a deletion. */
const writePlayer = call(
  ["write a player", "reads"],
  fc.tuple(key, fc.constantFrom(-1, 9, 10, undefined)),
  ({ world, handle: { players, options }, expect }, name, points) => {
    const written = points === undefined ? players.delete(name) : players.put(name, { name, points });
    void expect(written, options.readOnly ? "ERR_HOLDFAST_READ_ONLY" : undefined);
    if (options.readOnly) return;
    if (points === undefined) world.content.players.delete(name);
    else world.content.players.set(name, points);
  },
);

const queryPlayers = call(
  ["query the players", "reads"],
  fc.tuple(key),
  ({ world, handle: { players }, expect }, name) => {
    const ranking = rankingIn(world);
    const record = ranking.find((each) => each.key === name);
    const byPoints = players.by("points");
    return expect(
      Promise.all([players.get(name), players.by("name").get(name), byPoints.count(), all(byPoints.scan())]),
      [record?.value, record, ranking.length, ranking],
    );
  },
);

function rankingIn({ content: { players } }: World): readonly { key: string; value: unknown }[] {
  return KEYS.filter((name) => players.has(name))
    .map((name) => ({ key: name, value: { name, points: Number(players.get(name)) } }))
    .sort((one, other) => one.value.points - other.value.points);
}

export const anyCall: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: put },
  { weight: 4, arbitrary: get },
  { weight: 3, arbitrary: swap },
  { weight: 3, arbitrary: beginScan },
  { weight: 2, arbitrary: count },
  { weight: 2, arbitrary: paging },
  { weight: 2, arbitrary: job },
  { weight: 3, arbitrary: writePlayer },
  { weight: 2, arbitrary: queryPlayers },
  transaction,
  lifetime,
  setLifetime,
  remove,
  increment,
  fc.constant({ run: finishScan, toString: () => "finish a scan" }),
);

/** Reads all that the programs write. */
export function expectAll(world: World, handle: Handle): void {
  void world.expect("the ranking", all(handle.players.by("points").scan()), rankingIn(world));
  for (const part of ["values", "texts"] as const) {
    const { items, model, own, excuses, expect } = viewOf(world, handle, part, `getMany of all ${part}`);
    const expected = KEYS.map((name) => own(model.get(name)?.value));
    void expect(items.getMany(KEYS), expected, excuses(KEYS));
  }
}
