/*
 * Deletes the matches of a query. A read finds their keys, so that no write depends on all that the query has passed. Each step then tests
 * its records again, and so deletes only what still matches.
 */
import { Cell } from "../cell.ts";
import type { Declaration } from "../declaration.ts";
import { deleteThrough } from "../deletion.ts";
import { isMatch } from "../filter.ts";
import { RECORDS } from "../layout.ts";
import { checkDeletionBound, deletionOptionsOf } from "../options.ts";
import type { QueryTrace, WriteAccess } from "../ports.ts";
import type { DeletionOptions, KeyedRecord } from "../types.ts";
import { readRecords } from "../upkeep.ts";
import { Answers, SORTED_MAX } from "./answers.ts";
import { COUNT_OPTIONS } from "./calls.ts";
import { meets } from "./matches.ts";
import { type Place, type QueryOptions, queryOf } from "./query.ts";

/** Resolves with the number of the deleted records. */
export function deleteMatches(
  access: WriteAccess,
  declaration: Declaration,
  given: QueryOptions & DeletionOptions,
  trace: QueryTrace | undefined,
): Promise<number> {
  const { where: _where, ...range } = given;
  const options = deletionOptionsOf(given, COUNT_OPTIONS);
  const query = queryOf(options, true, checkBound);
  // Conditions that hold for every record select nothing, so the rest must.
  if (
    given.all !== true &&
    !query.conditions.some(({ beginning }) => beginning !== "") &&
    query.filter === undefined
  )
    deletionOptionsOf(range, COUNT_OPTIONS);
  const [{ limit = Infinity, filter, signal }, cells] = [options, query.paths.map(() => new Cell())];
  const answers = new Answers({ ...access, takeReadView: undefined, makeNotes: undefined }, query, trace);
  const isWanted = (record: KeyedRecord): boolean =>
    meets(query, record.value, cells) && (filter === undefined || isMatch(filter, record));
  return access.inSteps(
    async (transact) => {
      let doneCount = 0;
      for (let start: Place | undefined; doneCount < limit;) {
        const stretch = { start, count: Math.min(SORTED_MAX, limit - doneCount) };
        const places = await transact((items) => answers.placesIn(items, stretch), { signal });
        doneCount += await deleteThrough(
          { access, declaration, transact },
          { signal },
          async (items, page) => {
            const end = Number(page.cursor) + page.limit;
            const records = await readRecords(items, places.slice(end - page.limit, end));
            return {
              items: records.flatMap((record) => (record !== undefined && isWanted(record) ? record : [])),
              cursor: end < places.length ? String(end) : undefined,
            };
          },
        );
        if (places.length < stretch.count) break;
        start = places.at(-1);
      }
      return doneCount;
    },
    { prefix: RECORDS, signal },
  );
}

/** A variable that is undefined by mistake must not widen a deletion. */
function checkBound(name: string, bound: unknown): void {
  if (bound === undefined)
    throw new TypeError(
      `${name} is undefined, which does not limit the deletion: pass a value, or leave the bound out`,
    );
  checkDeletionBound(name, bound);
}
