/* Reads the objects in which `mongoexport` writes the types that JSON lacks: MongoDB Extended JSON, relaxed or canonical. */
import { isEncoded, UsageError } from "@holdfast/text";
import { fieldsOf, textOfString } from "./json-text.ts";

/** The names that mark such an object, with those of the earlier form of the format. */
const WRAPPER_NAME =
  /^\$(?:oid|symbol|number(?:Int|Long|Double|Decimal)|binary|uuid|code|timestamp|regularExpression|regex|dbPointer|date|ref|minKey|maxKey|undefined)$/;

const QUOTED_NUMBER = /^"-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?"$/i;

const UUID_BYTES = 16;

/**
 * The text or number in such an object, as JSON. Any other value is returned as it is. A number in `$date` counts milliseconds since 1970.
 *
 * @throws {@link UsageError} if the object has no single text or number. The message continues a sentence that names the field.
 */
export function unwrapped(json: string): { readonly json: string; readonly isDate: boolean } {
  const fields = fieldsOf(json);
  const { name, text = json } = fields.find((field) => WRAPPER_NAME.test(field.name)) ?? {};
  if (name === undefined) return { json, isDate: false };
  const number = name === "$date" ? /^\{\s*"\$numberLong"\s*:\s*("-?\d+")\s*\}$/.exec(text)?.[1] : undefined;
  const inner = name === "$binary" ? binaryText(text) : (number ?? text);
  if (
    inner === undefined ||
    fields.length > 1 ||
    !(/^\$(?:date|number)/.test(name) ? /^["\d-]/ : /^"/).test(inner)
  )
    throw new UsageError(
      `is a ${name} of MongoDB that has no single text or number: give it the type json to keep the object`,
    );
  const isNumber = number !== undefined || (name.startsWith("$number") && QUOTED_NUMBER.test(inner));
  return { json: isNumber ? textOfString(inner) : inner, isDate: name === "$date" };
}

/** A UUID, or the base64 of plain bytes. The subtype 3 is a UUID too, but each driver has its own order of the bytes. */
function binaryText(json: string): string | undefined {
  const parts = new Map(fieldsOf(json).map(({ name, text }) => [name, text]));
  const [quoted = "", subtype = ""] = [parts.get("base64"), parts.get("subType")];
  if (!quoted.startsWith('"') || !isEncoded(textOfString(quoted), "base64")) return undefined;
  if (/^"0?0"$/.test(subtype)) return quoted;
  const bytes = Buffer.from(textOfString(quoted), "base64");
  if (!/^"0?4"$/.test(subtype) || bytes.length !== UUID_BYTES) return undefined;
  return bytes.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})(.+)/, '"$1-$2-$3-$4-$5"');
}
