/* Checks the conditions of `where`, and turns each into a test of a cell. They keep no object of the program that it could change. */
import { types } from "node:util";
import { checkText, optionsOf, wrongType } from "@holdfast/environment/internal";
import { isPlain, kindOf, placeOf } from "@holdfast/datasets/internal";
import { Cell, CellMap, compareCells, NULL, TEXT, UNORDERED } from "../cell.ts";
import { elementsAt } from "../field-paths.ts";
import { checkedLater } from "../options.ts";
import { INDEXABLE } from "../sortable.ts";
import { Operator, type ValueBounds } from "../is.ts";

/** A value of a condition, as a cell and as the program gave it. */
export interface Operand {
  readonly cell: Cell;
  readonly given: unknown;
}

/** One end of a range of values. */
export interface End extends Operand {
  readonly name: keyof ValueBounds<unknown>;
  readonly isInclusive: boolean;
}

/** What a condition asks of the field at its path. It has only one of these parts, or one or both ends. */
export interface Condition {
  readonly path: string;
  /** The field equals one of these distinct values. */
  readonly values: readonly Operand[] | undefined;
  readonly known: CellMap<true> | undefined;
  readonly low: End | undefined;
  readonly high: End | undefined;
  /** The field is a text with this beginning. */
  readonly beginning: string | undefined;
  /** The field has this element. */
  readonly element: Operand | undefined;
  /** The field fails this condition. */
  readonly negated: Condition | undefined;
}

type Test = Partial<Condition>;

const BOUND_OPTIONS = { from: checkedLater, after: checkedLater, to: checkedLater, before: checkedLater };

/** An operator can hold itself only by a change of its argument, but a chain from a loop must not overflow the stack either. */
const DEPTH_MAX = 16;

/** Receives each bound of a condition, also one that is undefined. */
export type BoundCheck = (name: string, bound: unknown) => void;

/** Undefined for a condition that every record meets. @throws TypeError that names the path. */
export function conditionOf(path: string, given: unknown, checkBound?: BoundCheck): Condition | undefined {
  return conditionAt({ path, name: placeOf(["where", path]), depth: 0, checkBound }, given);
}

/** @param record - Needed only for a cell without an order. */
export function holds(condition: Condition, cell: Cell, record: unknown): boolean {
  const { known, low, high, beginning, element, negated } = condition;
  if (known !== undefined) return known.get(cell) === true;
  if (negated !== undefined) return !holds(negated, cell, record);
  if (beginning !== undefined) return cell.type === TEXT && String(cell.value).startsWith(beginning);
  if (element !== undefined)
    return cell.type === UNORDERED && hasElement(record, condition.path, element.cell);
  return cell.type === (low ?? high)?.cell.type && isInside(cell, low, 1) && isInside(cell, high, -1);
}

function hasElement(record: unknown, path: string, wanted: Cell): boolean {
  const cell = new Cell();
  return elementsAt(record, path).some((value) => compareCells(cell.read(value), wanted) === 0);
}

/** Checks that `where` is an object of conditions, and gives its fields. */
export function fieldsOfWhere(where: unknown): [string, unknown][] {
  const isLiteral =
    typeof where === "object" && where !== null && kindOf(where) === "Object" && isPlain(where);
  if (!isLiteral) throw wrongType("options.where", 'a plain object such as { status: "open" }', where);
  // Sequelize writes its operators as symbols. To leave one out would widen the query.
  if (Object.getOwnPropertySymbols(where).length > 0)
    throw new TypeError(
      "options.where has a symbol as a key: make conditions with `is`, and use filter for alternatives",
    );
  return Object.entries(where);
}

interface Place {
  readonly path: string;
  readonly name: string;
  readonly depth: number;
  readonly checkBound: BoundCheck | undefined;
}

/** All conditions have the same fields, so the code that tests them sees only one shape. */
function conditionAt(place: Place, given: unknown): Condition | undefined {
  const test = testOf(place, given);
  const { values, known, low, high, beginning, element, negated } = test ?? {};
  return test && { path: place.path, values, known, low, high, beginning, element, negated };
}

function testOf(place: Place, given: unknown): Test | undefined {
  const { name, depth } = place;
  const [operator, operand] = Operator.operationOf(given) ?? [];
  switch (operator) {
    case undefined:
      return oneOf([operandOf(name, given, ", null, or a condition that `is` has made")]);
    case "oneOf":
      if (!Array.isArray(operand)) throw wrongType(`the values of ${name}`, "an array", operand);
      return oneOf(Array.from(operand, (value) => operandOf(`each value of ${name}`, value, ", or null")));
    case "within":
      return within(place, operand);
    case "startingWith":
      checkText(`the beginning of ${name}`, operand);
      place.checkBound?.(name, operand);
      return { beginning: operand };
    case "containing":
      return { element: operandOf(`the element of ${name}`, operand, ", or null") };
    case "not": {
      if (depth === DEPTH_MAX) throw new RangeError(`${name} has more than ${DEPTH_MAX} levels of is.not`);
      const negated = conditionAt({ ...place, depth: depth + 1 }, operand);
      if (negated === undefined) return oneOf([]);
      return negated.values?.length === 0 ? undefined : { negated };
    }
  }
}

function oneOf(operands: readonly Operand[]): Test {
  const known = new CellMap<true>();
  const values = operands.filter(({ cell }) => known.get(cell) === undefined && known.set(cell, true));
  return { values, known };
}

function within({ name, checkBound }: Place, given: unknown): Test | undefined {
  const place = `the bounds of ${name}`;
  if (typeof given !== "object" || given === null || kindOf(given) !== "Object")
    throw wrongType(place, "an object such as { from, before }", given);
  const bounds = optionsOf<ValueBounds<unknown>>(given, BOUND_OPTIONS, name);
  for (const [bound, value] of Object.entries(given)) checkBound?.(`${name}.${bound}`, value);
  const ends = (["from", "after", "to", "before"] as const).flatMap((bound): End[] => {
    if (bounds[bound] === undefined) return [];
    const end = operandOf(`${name}.${bound}`, bounds[bound] ?? Number.NaN, "", bounds[bound]);
    return [{ ...end, name: bound, isInclusive: bound === "from" || bound === "to" }];
  });
  const type = ends[0]?.cell.type;
  if (type === undefined) return undefined;
  if (ends.some(({ cell }) => cell.type !== type))
    throw new TypeError(`${place} have different types: convert one`);
  const [lows, highs] = [ends.filter(isLow), ends.filter((end) => !isLow(end))];
  if (lows.some((one) => highs.some((other) => compareCells(one.cell, other.cell) > 0)))
    throw new TypeError(`${place} are swapped: from and after are the low end`);
  return { low: narrowest(lows, 1), high: narrowest(highs, -1) };
}

function isLow({ name }: End): boolean {
  return name === "from" || name === "after";
}

/** Of an inclusive end and an exclusive one, that which lets fewer values pass. */
function narrowest([one, other]: readonly End[], sign: number): End | undefined {
  return one !== undefined && other !== undefined && !isInside(one.cell, other, sign) ? other : one;
}

function isInside(cell: Cell, end: End | undefined, sign: number): boolean {
  if (end === undefined) return true;
  const order = sign * compareCells(cell, end.cell);
  return order > 0 || (order === 0 && end.isInclusive);
}

function operandOf(name: string, value: unknown, others: string, shown: unknown = value): Operand {
  const cell = new Cell().read(value);
  if (cell.type === UNORDERED || (cell.type === NULL && value !== null))
    throw wrongType(name, INDEXABLE + others, shown);
  return { cell, given: types.isDate(value) ? new Date(value.getTime()) : value };
}
