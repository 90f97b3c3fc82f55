/*
 * The calls on a collection. Those on one key keep their order. A query by an index sees all earlier writes, and must be awaited.
 *
 * The model has the points of each key. Each key has its own unique name, because writes to different keys have no order. The only duplicates
 * are therefore within one batch.
 */
import type { CollectionRehearsal } from "@holdfast/collection";
import * as fc from "fast-check";
import type { Collection, CollectionDeclaration } from "../../src/index.ts";
import { all } from "../stage.ts";
import type { Call, Model } from "./call.ts";
import type { Handles, Player } from "./world.ts";

type Make = (
  players: Collection<Player>,
  options: { readonly signal: AbortSignal | undefined },
  handles: Handles,
) => Promise<unknown>;

const KEYS = ["ka", "kb", "kc"];

const key = fc.constantFrom("ka", ...KEYS);
const score = fc.constantFrom(-1, 0, 9, 10);
const life = fc.constantFrom({}, { expiresMs: 3_600_000 });

/** Calls that show all that the collection holds. */
export const COLLECTION_READS: readonly Call[] = [
  call("reads", "scan()", (players, options) => all(players.scan(options)), recordsIn),
  call(
    "is awaited",
    "by(points).scan()",
    (players, options) => all(players.by("points").scan(options)),
    ranked,
  ),
  call(
    "is awaited",
    "check()",
    async (players, options) => (await players.check(options)).problems,
    () => [],
  ),
];

export function clearCollection({ players }: Handles): Promise<void> {
  return players.batch(KEYS.map((name) => ({ key: name })));
}

export function anyCollectionCall(): fc.Arbitrary<Call> {
  return fc.oneof(
    { weight: 6, arbitrary: anyWrite() },
    { weight: 4, arbitrary: anyRead() },
    { weight: 2, arbitrary: anyQuery() },
    fc.constantFrom(...COLLECTION_READS),
  );
}

function anyWrite(): fc.Arbitrary<Call> {
  const put = fc.tuple(key, score, life).map(([name, points, lifetime]) =>
    call(
      "writes",
      `put(${name}, ${points}, ${JSON.stringify(lifetime)})`,
      (players, options) => players.put(name, { name, points }, { ...lifetime, ...options }),
      (model) => write(model, name, points),
    ),
  );
  const update = key.map((name) =>
    call(
      "writes",
      `update(${name})`,
      (players, options) => players.update(name, ({ points }) => ({ name, points: points + 1 }), options),
      (model) => {
        if (model.has(name)) write(model, name, Number(model.get(name)) + 1);
        return playerIn(model, name);
      },
    ),
  );
  const twins = ["ka", "kb"].map((name) => ({ key: name, value: { name: "twin", points: 0 } }));
  return fc.oneof(
    { weight: 4, arbitrary: put },
    { weight: 2, arbitrary: update },
    key.map((name) =>
      call(
        "writes",
        `delete(${name})`,
        (players, options) => players.delete(name, options),
        (model) => void model.delete(name),
      ),
    ),
    fc.tuple(key, life).map(([name, lifetime]) =>
      call(
        "writes",
        `setLifetime(${name}, ${JSON.stringify(lifetime)})`,
        (players, options) => players.setLifetime(name, { ...lifetime, ...options }),
        (model) => model.has(name),
      ),
    ),
    fc.tuple(key, score).map(([name, points]) =>
      call(
        "writes",
        `insert(${name}, ${points})`,
        (players, options) => players.insert(name, { name, points }, options),
        (model) => (model.has(name) ? "ERR_HOLDFAST_NOT_UNIQUE" : write(model, name, points)),
      ),
    ),
    key.map((from) =>
      call(
        "writes",
        `deleteRange(from ${from})`,
        (players, options) => players.deleteRange({ from, ...options }),
        (model) => KEYS.filter((name) => name >= from && model.delete(name)).length,
      ),
    ),
    score.map((points) =>
      call(
        "writes",
        `deleteRange(where ${points})`,
        (players, options) => players.deleteRange({ where: { points }, ...options }),
        (model) => KEYS.filter((name) => model.get(name) === String(points) && model.delete(name)).length,
      ),
    ),
    score.map((to) =>
      call(
        "writes",
        `by(points).deleteRange(to ${to})`,
        (players, options) => players.by("points").deleteRange({ to, ...options }),
        (model) => KEYS.filter((name) => Number(model.get(name)) <= to && model.delete(name)).length,
      ),
    ),
    fc.array(fc.tuple(key, fc.option(score, { nil: undefined })), { maxLength: 3 }).map((pairs) => {
      const changes = pairs.map(([name, points]) =>
        points === undefined ? { key: name } : { key: name, value: { name, points } },
      );
      return call(
        "writes",
        `batch(${pairs.join(" ")})`,
        (players, options) => players.batch(changes, options),
        (model) => pairs.forEach(([name, points]) => write(model, name, points)),
      );
    }),
    key.chain((name) =>
      fc.constantFrom(
        call(
          "writes",
          `update(${name}, untrimmed)`,
          (players, options) => players.update(name, (player) => ({ ...player, name: ` ${name}` }), options),
          (model) => (model.has(name) ? "ERR_HOLDFAST_RECORD_INVALID" : undefined),
        ),
        call(
          "writes",
          `put(${name}, NaN)`,
          (players, options) => players.put(name, { name, points: Number.NaN }, options),
          () => "ERR_HOLDFAST_RECORD_INVALID",
        ),
      ),
    ),
    fc.constant(
      call(
        "writes",
        "batch(twins)",
        (players, options) => players.batch(twins, options),
        () => "ERR_HOLDFAST_NOT_UNIQUE",
      ),
    ),
  );
}

function anyRead(): fc.Arbitrary<Call> {
  return key.chain((name) =>
    fc.constantFrom(
      call(
        "reads",
        `get(${name})`,
        (players, options) => players.get(name, options),
        (model) => playerIn(model, name),
      ),
      call(
        "reads",
        `has(${name})`,
        (players, options) => players.has(name, options),
        (model) => model.has(name),
      ),
      call(
        "reads",
        "getMany()",
        (players, options) => players.getMany(KEYS, options),
        (model) => KEYS.map((each) => playerIn(model, each)),
      ),
      call(
        "reads",
        "count()",
        (players, options) => players.count(options),
        (model) => model.size,
      ),
      call(
        "reads",
        "page()",
        async (players, options) => (await players.page({ limit: 2, ...options })).items,
        (model) => recordsIn(model).slice(0, 2),
      ),
    ),
  );
}

function anyQuery(): fc.Arbitrary<Call> {
  return fc.tuple(key, score).chain(([name, from]) =>
    fc.constantFrom(
      call(
        "is awaited",
        `by(name).get(${name})`,
        async (players, options) => (await players.by("name").get(name, options))?.value,
        (model) => playerIn(model, name),
      ),
      call(
        "is awaited",
        `by(points).count(from ${from})`,
        (players, options) => players.by("points").count({ from, ...options }),
        (model) => ranked(model, from).length,
      ),
      call(
        "is awaited",
        `by(points).page(from ${from})`,
        async (players, options) => (await players.by("points").page({ from, limit: 2, ...options })).items,
        (model) => ranked(model, from).slice(0, 2),
      ),
      call(
        "is awaited",
        `page(where from ${from})`,
        async (players, options, { holdfast: { is } }) =>
          (
            await players.page({
              where: { points: is.within({ from }) },
              orderBy: ["points"],
              limit: 2,
              ...options,
            })
          ).items,
        (model) => ranked(model, from).slice(0, 2),
      ),
      call(
        "is awaited",
        "keys(orderBy points)",
        (players, options) => all(players.keys({ orderBy: ["points"], ...options })),
        (model) => ranked(model).map((player) => Object(player).key),
      ),
      call(
        "is awaited",
        `totals(where ${from})`,
        (players, options) => players.totals({ where: { points: from }, ...options }),
        (model) => [
          { group: [], count: [...model.values()].filter((points) => points === String(from)).length },
        ],
      ),
      call(
        "is awaited",
        `explain(where ${name})`,
        async (players, options) => (await players.explain({ where: { name }, ...options })).index,
        () => "name",
      ),
      transaction(name, from),
      dryRun(from),
      dryRunOfSeveral(from),
      toolCount(),
    ),
  );
}

/** It tries a further migration, which changes the players from these points on. It sees all earlier writes, and leaves no trace. */
function dryRun(from: number): Call {
  return call(
    "is awaited",
    `dryRun(from ${from})`,
    (_players, options, { db }) => db.collection("players", { ...bonusFrom(from), dryRun: true, ...options }),
    (model) => rehearsalOf(model, from),
  );
}

function dryRunOfSeveral(from: number): Call {
  return call(
    "is awaited",
    `collections(dryRun from ${from})`,
    async (_players, options, { db }) =>
      (await db.collections({ teams: {}, players: bonusFrom(from) }, { dryRun: true, ...options })).players,
    (model) => rehearsalOf(model, from),
  );
}

function bonusFrom(from: number): Pick<CollectionDeclaration, "migrations"> {
  const change = (player: Player): Player => (player.points >= from ? { ...player, points: 100 } : player);
  return {
    migrations: [
      { name: "points", retired: true },
      { name: "bonus", change },
    ],
  };
}

function rehearsalOf(model: Model, from: number): CollectionRehearsal {
  return {
    migrations: ["bonus"],
    indexes: [],
    recordsCount: model.size,
    changedCount: ranked(model, from).length,
  };
}

/** The handle of a tool shares the order of the program's handle. */
function toolCount(): Call {
  return call(
    "is awaited",
    "collections(anyShape).count()",
    async (_players, options, { db }) =>
      await (await db.collections({ players: { anyShape: true } }, options)).players.count(options),
    (model) => model.size,
  );
}

/** Its query sees its own writes, also those that it has not awaited. */
function transaction(name: string, points: number): Call {
  const make: Make = (players, _options, { db }) =>
    db.transaction(async (own) => {
      const added = await own.in(players).add({ name: "guest", points });
      void own.in(players).put(name, { name, points });
      void own.in(players).delete(added);
      return await all(own.in(players).by("points").scan());
    });
  const apply = (model: Model): unknown => ranked(model.set(name, String(points)));
  return {
    ...call("writes", `transaction(put ${name} ${points}, query)`, make, apply),
    isAwaited: true,
    isCancellable: false,
  };
}

function call(kind: "reads" | "writes" | "is awaited", text: string, make: Make, apply: Call["apply"]): Call {
  return {
    part: "players",
    isWrite: kind === "writes",
    isAwaited: kind === "is awaited",
    isCancellable: true,
    make: (handles, { signal }) => make(handles.players, { signal }, handles),
    apply,
    toString: () => `players.${text}`,
  };
}

function write(model: Model, name: string, points: number | undefined): void {
  if (points === undefined) model.delete(name);
  else model.set(name, String(points));
}

function playerIn(model: Model, name: string): Player | undefined {
  return model.has(name) ? { name, points: Number(model.get(name)) } : undefined;
}

function recordsIn(model: Model): { key: string; value: Player }[] {
  return KEYS.flatMap((name) => playerIn(model, name) ?? []).map((value) => ({ key: value.name, value }));
}

function ranked(model: Model, from: number = -Infinity): unknown[] {
  return recordsIn(model)
    .filter(({ value }) => value.points >= from)
    .sort((one, other) => one.value.points - other.value.points);
}
