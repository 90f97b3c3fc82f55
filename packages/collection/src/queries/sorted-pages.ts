/* The pages of a query. A cursor has the key of a match and the values that it sorts by, so it stays valid whichever index serves. */
import { BOOLEAN, Cell, DATE, NULL, NUMBER } from "../cell.ts";
import { cursorRefusal, type Order, placeIn } from "../cursors.ts";
import { recordKeyOf, RECORDS } from "../layout.ts";
import { type MatchRequest, type Matches, pageOf } from "../pages.ts";
import type { QueryTrace, ReadAccess } from "../ports.ts";
import type { KeyedRecord, RecordPage } from "../types.ts";
import { answer } from "./answers.ts";
import { type Place, queryOf, reversed } from "./query.ts";
import type { ListPageOptions } from "./types.ts";

/** The stored form of a cell. */
type CellText = readonly [type: string, value: string, nanoseconds?: number];

/** @param options - With checked names. */
export function sortedPageOf(
  access: ReadAccess,
  options: ListPageOptions,
  trace: QueryTrace | undefined,
): Promise<RecordPage> {
  const query = queryOf({ ...options, reverse: false }, true);
  const terms = query.order?.terms ?? [];
  const sorting =
    terms.length === 0 ? undefined : JSON.stringify(terms.map(({ path, sign }) => [path, sign]));
  const order = { base: RECORDS, collection: access.name, sorting };
  return answer(access, trace, async (answersTo) => {
    const read = async ({
      cursor,
      limit: count,
      offset,
      reverse,
    }: MatchRequest): Promise<Matches<KeyedRecord>> => {
      const start = startOf(order, cursor, terms.length);
      const { records, hasMore } = await answersTo(reverse ? reversed(query) : query).page({
        start,
        offset,
        count,
      });
      return {
        order,
        hasMore,
        matches: records.map(({ place, ...result }) => ({ place: textOf(place), result })),
      };
    };
    return await pageOf(options, read);
  });
}

/** In key order it is the key of the record's item, so such a cursor also fits a page without `where`. */
function textOf({ key, cells }: Place): string {
  const texts = cells.map(({ type, value, nanoseconds }): CellText => {
    const text = typeof value === "bigint" ? `${value}n` : String(value);
    return nanoseconds === 0 ? [type, text] : [type, text, nanoseconds];
  });
  return RECORDS + (cells.length === 0 ? key : JSON.stringify([key, ...texts]));
}

function startOf(order: Order, cursor: unknown, cellsCount: number): Place | undefined {
  const text = placeIn(order, cursor);
  if (text === undefined || cellsCount === 0)
    return text === undefined ? undefined : { key: recordKeyOf(text), cells: [] };
  try {
    const [key, ...texts]: [string, ...CellText[]] = JSON.parse(recordKeyOf(text));
    if (texts.length !== cellsCount || !key.isWellFormed()) throw new TypeError("it has another form");
    return { key, cells: texts.map(cellOf) };
  } catch {
    // Anybody can compute the checksum of a cursor.
    throw cursorRefusal(order, cursor);
  }
}

function cellOf([type, text, nanoseconds = 0]: readonly unknown[]): Cell {
  if (typeof type !== "string" || typeof text !== "string") throw new TypeError("it has no cell");
  const number = (): number | bigint => (text.endsWith("n") ? BigInt(text.slice(0, -1)) : Number(text));
  const isNumber = type === NUMBER || type === DATE || type === NULL;
  const cell = new Cell().set(type, isNumber ? number() : type === BOOLEAN ? text === "true" : text);
  return Object.assign(cell, { nanoseconds: Number(nanoseconds) });
}
