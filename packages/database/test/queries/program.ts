/* Asks random queries through each way to a collection, and compares each result with that of a plain array. */
import { inspect } from "node:util";
import type { Operators } from "@holdfast/collection";
import { shown } from "@holdfast/values/test/arbitraries";
import type { Database } from "../../src/index.ts";
import type { Value } from "../collection/model/schemas.ts";
import { all } from "../stage.ts";
import { matchesOf, optionsOf, REFUSED, sorted, type Stored, totalsOf } from "./array-model.ts";
import { Draws } from "./draws.ts";

export interface Stage {
  readonly db: Database;
  readonly is: Operators;
  readonly client?: { collection(name: string): Promise<Value> };
}

/** One call, and what the model gives for it. */
interface Trial {
  readonly words: unknown;
  /** False if it makes several calls, which need not see one moment. */
  readonly isOfOneMoment: boolean;
  ask(records: Value): Promise<unknown>;
  model(records: readonly Stored[]): unknown;
}

const ROUNDS_COUNT = 10;
const TRIALS_COUNT = 25;

/** Resolves with the number of queries that an index has served. */
export async function runQueries(seed: number, { db, is, client }: Stage): Promise<number> {
  const draws = new Draws(seed);
  const indexes = draws.declared;
  let [records, servedCount] = [draws.records(), 0];
  // Some indexes are built over records, and others get all of them from writes.
  const early = Object.fromEntries(
    Object.entries(indexes)
      .slice(0, 2)
      .map(([name, index]) => [name, { ...index, include: index.include.slice(1) }]),
  );
  await (await db.collection("bills", { indexes: early })).batch(records);
  const bills: Value = await db.collection("bills", { indexes });
  const remote = await client?.collection("bills");
  const writer = remote ?? bills;
  const check = (trial: Trial, found: unknown, ...moments: (readonly Stored[])[]): void => {
    if (moments.some((moment) => shown(trial.model(moment)) === shown(found))) return;
    const facts = { seed, query: trial.words, found, wanted: trial.model(moments[0] ?? []), indexes };
    throw new Error(
      `a result differs from the model: ${inspect(facts, { depth: 6, maxStringLength: 20, breakLength: 200 })}`,
    );
  };
  for (let round = 0; round < ROUNDS_COUNT; round += 1) {
    const past = records;
    if (round % 5 === 0) await bills.snapshot(`round-${round}`);
    for (let count = 0; count < TRIALS_COUNT; count += 1) {
      const question = draws.question();
      const [trial, changes, way] = [trialOf(draws, is, question), draws.changes(), draws.below(8)];
      const [before, after] = [records, applied(records, changes)];
      if (way === 0) {
        const found = await db.transaction(async (own) => {
          await own.in<Value>(bills).batch(changes);
          return await trial.ask(own.in(bills));
        });
        check(trial, found, (records = after));
      } else if (way === 1 && trial.isOfOneMoment) {
        const [found] = await Promise.all([trial.ask(draws.one([bills, writer])), writer.batch(changes)]);
        check(trial, found, before, (records = after));
      } else if (way < 5 && round % 5 === 0)
        check(trial, await trial.ask(draws.one([bills, writer]).at(`round-${round}`)), past);
      else check(trial, await trial.ask(way === 5 ? writer : bills), records);
      servedCount += Number(
        (await bills.explain({ ...optionsOf(is, question), orderBy: question.orderBy })).index !== undefined,
      );
    }
    const doomed = draws.question();
    const gone = matchesOf(records, doomed);
    const deletion = {
      words: doomed,
      isOfOneMoment: false,
      ask: async () => 0,
      model: () => [gone.length, records.length - gone.length],
    };
    check(
      deletion,
      [
        await draws.one([bills, writer]).deleteRange({ ...optionsOf(is, doomed), all: true }),
        await bills.count(),
      ],
      records,
    );
    await bills.batch(gone);
  }
  const { problems } = await bills.check();
  if (problems.length > 0) throw new Error(`an index differs from the model: ${inspect(problems)}`);
  return servedCount;
}

function applied(records: readonly Stored[], changes: readonly Partial<Stored>[]): Stored[] {
  const byKey = new Map([...records, ...changes].map((change) => [change.key, change]));
  return [...byKey.values()].filter((change): change is Stored => change.value !== undefined);
}

function trialOf(draws: Draws, is: Operators, question: ReturnType<Draws["question"]>): Trial {
  const [{ orderBy }, reverse, limit] = [question, draws.below(4) === 0, draws.one([1, 3, 8, 100])];
  const [offset, report, given] = [draws.one([0, 0, 2, 9]), draws.report(), optionsOf(is, question)];
  const listed = { ...given, orderBy, reverse };
  const listOf = (records: readonly Stored[]): Stored[] =>
    sorted(matchesOf(records, question), orderBy, reverse);
  const keysOf = (records: readonly Stored[]): string[] => records.map(({ key }) => key);
  const trial = (call: string, ask: Trial["ask"], model: Trial["model"]): Trial => {
    const words = { call, ...question, reverse, limit, offset, ...(call === "totals" && report) };
    return { words, isOfOneMoment: call !== "pages", ask, model };
  };
  const walk = async (bills: Value): Promise<unknown> => {
    const pages = [await bills.page({ ...listed, limit: 1 + limit })];
    for (const way of ["cursor", "previous"])
      while (pages.at(-1)[way] !== undefined && pages.length < 200)
        pages.push(await bills.page({ ...listed, limit: 1 + limit, cursor: pages.at(-1)[way] }));
    return pages.map(({ items }) => keysOf(items));
  };
  const pagesOf = (records: readonly Stored[]): unknown => {
    const pages = Object.values(
      Object.groupBy(keysOf(listOf(records)), (_, at) => Math.floor(at / (1 + limit))),
    );
    return pages.length === 0 ? [[]] : [...pages, ...pages.toReversed().slice(1)];
  };
  const refused = (error: Error): string => {
    if (/^options\.sum fails at the record|^the sum of/.test(error.message)) return REFUSED;
    throw error;
  };
  return draws.one([
    trial(
      "page",
      async (bills) => (await bills.page({ ...listed, limit, offset })).items,
      (records) => listOf(records).slice(offset, offset + limit),
    ),
    trial("pages", walk, pagesOf),
    trial("scan", (bills) => all(bills.scan(listed)), listOf),
    trial(
      "keys",
      (bills) => all(bills.keys({ ...listed, limit })),
      (records) => keysOf(listOf(records)).slice(0, limit),
    ),
    trial(
      "count",
      (bills) => bills.count({ ...given, limit }),
      (records) => Math.min(limit, listOf(records).length),
    ),
    trial(
      "totals",
      (bills) => bills.totals({ ...given, ...report }).catch(refused),
      (records) => totalsOf(matchesOf(records, question), report),
    ),
  ]);
}
