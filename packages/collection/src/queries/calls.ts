/* The options of the calls that take `where`, and their scan. */
import { checkBoolean, integerIn, type OptionChecks, optionsOf } from "@holdfast/environment/internal";
import { Cell } from "../cell.ts";
import { isMatch } from "../filter.ts";
import { decodeRecord, recordKeyOf } from "../layout.ts";
import { checkedLater, RECORD_PAGE, RECORD_QUERY } from "../options.ts";
import type { QueryTrace, ReadAccess } from "../ports.ts";
import { rangeOfRecords } from "../ranges.ts";
import type { KeyedRecord } from "../types.ts";
import { Answers, SORTED_MAX } from "./answers.ts";
import { meets } from "./matches.ts";
import { type QueryOptions, queryOf } from "./query.ts";
import type { ListPageOptions } from "./types.ts";

type Checks<Name extends keyof QueryOptions> = OptionChecks<Omit<QueryOptions, Name>>;
type OfTotals = "by" | "sum" | "min" | "max";

const WHERE = { where: checkedLater, literalPaths: checkBoolean };
const OF_TOTALS = { by: checkedLater, sum: checkedLater, min: checkedLater, max: checkedLater };
const { limit: _limit, reverse: _reverse, ...OF_RANGE } = RECORD_QUERY;

export type CountOptions = Omit<QueryOptions, OfTotals | "orderBy">;

export const COUNT_OPTIONS: OptionChecks<CountOptions> = { ...RECORD_QUERY, ...WHERE };
export const TOTALS_OPTIONS: Checks<"orderBy" | "limit" | "reverse"> = {
  ...OF_RANGE,
  ...WHERE,
  ...OF_TOTALS,
};
const LIST_OPTIONS: Checks<OfTotals> = { ...COUNT_OPTIONS, orderBy: checkedLater };
export const PAGE_OPTIONS: OptionChecks<ListPageOptions> = {
  ...LIST_OPTIONS,
  ...RECORD_PAGE,
  offset: integerIn(0, SORTED_MAX),
};
export const EXPLAIN_OPTIONS: OptionChecks<QueryOptions & Partial<ListPageOptions>> = {
  ...PAGE_OPTIONS,
  ...LIST_OPTIONS,
  ...OF_TOTALS,
};

/** The matches of a query in its order. For the call "keys", they may lack their values. */
export async function* scanOf(
  access: ReadAccess,
  call: "scan" | "keys",
  given: object | undefined,
): AsyncGenerator<KeyedRecord, void, void> {
  const { first, rest } = await access.call(call, given, async (trace) => {
    const options = optionsOf<Omit<QueryOptions, OfTotals>>(given, LIST_OPTIONS);
    const scan = matchesOf(access, options, { hasValues: call === "scan", trace });
    return { first: await scan.next(), rest: scan };
  });
  await using _ = rest;
  for (let step = first; step.done !== true; step = await rest.next()) yield step.value;
}

async function* matchesOf(
  access: ReadAccess,
  options: QueryOptions,
  { hasValues, trace }: { readonly hasValues: boolean; readonly trace: QueryTrace | undefined },
): AsyncGenerator<KeyedRecord, void, void> {
  const [query, { limit = Infinity, filter }] = [queryOf(options, true), options];
  if (query.paths.length > 0) {
    await using stretches = new Answers(access, query, trace).scan(limit, hasValues);
    let step = await stretches.next();
    for (; step.done !== true; step = await stretches.next())
      for (const { key, value } of step.value) yield { key, value };
    if (step.value) return;
  }
  const [cells, isJudged] = [
    query.paths.map(() => new Cell()),
    query.paths.length > 0 || filter !== undefined,
  ];
  const { first, rest } = await access.direct(async (items) => {
    const scan = items.scan(rangeOfRecords({ ...options, limit: isJudged && limit > 0 ? Infinity : limit }));
    return { first: await scan.next(), rest: scan };
  });
  await using _ = rest;
  for (let [step, count] = [first, 0]; step.done !== true; step = await rest.next()) {
    const key = recordKeyOf(step.value.key);
    const record = { key, value: hasValues || isJudged ? decodeRecord(key, step.value.value) : undefined };
    if (!meets(query, record.value, cells) || (filter !== undefined && !isMatch(filter, record))) continue;
    yield record;
    if ((count += 1) === limit) return;
  }
}
