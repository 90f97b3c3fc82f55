/* Follows the path of an index's field through a record. Only own fields count, so that a field named "constructor" can be missing too. */
import { types } from "node:util";
import { type Cell, UNORDERED } from "./cell.ts";

const POSITION = /^\d+$/;

/** The value at a path; undefined if it is missing or null. */
export function valueAt(record: unknown, path: string): unknown {
  // For a path without dots, `split` would cost more than the look-up itself.
  if (!path.includes("."))
    return hasField(record, path) ? (Reflect.get(record, path) ?? undefined) : undefined;
  let value = record;
  for (const name of path.split(".")) {
    if (!hasField(value, name)) return undefined;
    value = Reflect.get(value, name);
  }
  return value ?? undefined;
}

/** Fills a cell with the value at a path. A path that leads through the elements of an array gives a list, which has no order. */
export function cellAt(cell: Cell, record: unknown, path: string): Cell {
  const value = valueAt(record, path);
  const isMany = value === undefined && path.includes(".") && arrayOn(record, path) !== undefined;
  return isMany ? cell.set(UNORDERED, 0) : cell.read(value);
}

/** The values at a path that may lead through arrays, sets and maps. An array or a set at the end of the path gives its elements. */
export function elementsAt(record: unknown, path: string): unknown[] {
  let values = [record];
  for (const name of path.includes(".") ? path.split(".") : [path])
    values = values.length === 1 ? follow(values[0], name) : values.flatMap((value) => follow(value, name));
  const elements: unknown[] = [];
  for (const value of values)
    if (isList(value)) for (const element of value) elements.push(element);
    else elements.push(value);
  return elements;
}

/**
 * If the path runs into an array, a set or a map and would have to continue in its elements, returns the path up to
 * there: "tags" for "tags.name". Returns undefined otherwise, as for "tags.0" and "tags.length".
 */
export function arrayOn(record: unknown, path: string): string | undefined {
  const names = path.split(".");
  let value = record;
  for (const [at, name] of names.entries()) {
    if (!hasField(value, name)) return hasElements(value, name) ? names.slice(0, at).join(".") : undefined;
    value = Reflect.get(value, name);
  }
  return undefined;
}

/** True if these names and positions lead to the value of a path. With `each`, they may pass through elements that the path does not name. */
export function isOnPath(steps: readonly (string | number)[], path: string, each: boolean): boolean {
  const names = path.split(".");
  let at = 0;
  for (const step of steps)
    if (String(step) === names[at]) at += 1;
    else if (!each || typeof step !== "number") return false;
  return at === names.length;
}

export function isList(value: unknown): value is readonly unknown[] | ReadonlySet<unknown> {
  return Array.isArray(value) || types.isSet(value);
}

function follow(value: unknown, name: string): unknown[] {
  if (hasField(value, name)) return [Reflect.get(value, name)];
  return hasElements(value, name)
    ? Array.from(value.values()).flatMap((element) => follow(element, name))
    : [];
}

function hasField(value: unknown, name: string): value is object {
  return typeof value === "object" && value !== null && Object.hasOwn(value, name);
}

function hasElements(value: unknown, name: string): value is { values(): Iterable<unknown> } {
  if (Array.isArray(value)) return value.length > 0 && !POSITION.test(name);
  return (types.isSet(value) || types.isMap(value)) && value.size > 0;
}
