/* The options of the calls that take `where`, and their scan. */
import { checkBoolean, integerIn, type OptionChecks, optionsOf } from "@holdfast/environment/internal";
import { Cell } from "../cell.ts";
import { isMatch } from "../filter.ts";
import { decodeRecord, recordKeyOf } from "../layout.ts";
import { checkedLater, RECORD_PAGE, RECORD_QUERY } from "../options.ts";
import type { ReadAccess } from "../ports.ts";
import { rangeOfRecords } from "../ranges.ts";
import type { KeyedRecord } from "../types.ts";
import { Answers, SORTED_MAX } from "./answers.ts";
import { meets } from "./matches.ts";
import { type Query, type QueryOptions, queryOf } from "./query.ts";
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
  const hasValues = call === "scan";
  const { query, limit, sorted, plain } = await access.call(call, given, async (trace) => {
    const options = optionsOf<Omit<QueryOptions, OfTotals>>(given, LIST_OPTIONS);
    const own = { query: queryOf(options, true), limit: options.limit ?? Infinity };
    const stretches =
      own.query.paths.length === 0
        ? undefined
        : await begun(new Answers(access, own.query, trace).scan(own.limit, hasValues));
    if (stretches !== undefined && stretches.first.value !== false)
      return { ...own, sorted: stretches, plain: undefined };
    const range = rangeOfRecords({
      ...options,
      limit: isJudged(own.query) && own.limit > 0 ? Infinity : own.limit,
    });
    return { ...own, sorted: undefined, plain: await access.direct((items) => begun(items.scan(range))) };
  });
  await using _ = (sorted ?? plain).rest;
  if (sorted !== undefined) {
    for (let step = sorted.first; step.done !== true; step = await sorted.rest.next())
      for (const { key, value } of step.value) yield { key, value };
    return;
  }
  const [cells, isDecoded, { filter }] = [
    query.paths.map(() => new Cell()),
    hasValues || isJudged(query),
    query,
  ];
  for (let [step, count] = [plain.first, 0]; step.done !== true; step = await plain.rest.next()) {
    const key = recordKeyOf(step.value.key);
    const record = { key, value: isDecoded ? decodeRecord(key, step.value.value) : undefined };
    if (
      (cells.length > 0 && !meets(query, record.value, cells)) ||
      (filter !== undefined && !isMatch(filter, record))
    )
      continue;
    yield record;
    if ((count += 1) === limit) return;
  }
}

function isJudged({ paths, filter }: Query): boolean {
  return paths.length > 0 || filter !== undefined;
}

/** Takes the first step of a scan, which fixes its moment. */
async function begun<T, R>(
  rest: AsyncGenerator<T, R, void>,
): Promise<{ first: IteratorResult<T, R>; rest: typeof rest }> {
  return { first: await rest.next(), rest };
}
