/* Reads the objects in which `mongoexport` writes ids, dates and numbers: MongoDB Extended JSON, relaxed or canonical. */
import { fieldsOf, textOfString } from "./json-text.ts";

const NUMBER_NAME = /^\$number(?:Int|Long|Double|Decimal)$/;

const QUOTED_NUMBER = /^"-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?"$/i;

/** The text or number in such an object, as JSON. Any other value is returned as it is. A number in `$date` counts milliseconds since 1970. */
export function unwrapped(json: string): { readonly json: string; readonly isDate: boolean } {
  const date = onlyFieldOf(json, /^\$date$/);
  const outer = date ?? json;
  const number = onlyFieldOf(outer, NUMBER_NAME);
  const inner = number !== undefined && QUOTED_NUMBER.test(number) ? textOfString(number) : number;
  return { json: inner ?? onlyFieldOf(outer, /^\$oid$/) ?? outer, isDate: date !== undefined };
}

function onlyFieldOf(json: string, name: RegExp): string | undefined {
  const [first, second] = fieldsOf(json);
  return first !== undefined && second === undefined && name.test(first.name) ? first.text : undefined;
}
