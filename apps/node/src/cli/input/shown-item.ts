/* Reads an item back from the JSON in which `get --json` and the page of `browse` show it. */
import { isUtf8 } from "node:buffer";
import { TYPES_FIELD } from "@holdfast/records";
import { isEncoded, UsageError } from "@holdfast/text";
import { fromTypedJson, STRUCTURED } from "@holdfast/values";

/** The fields of a shown item. */
export interface ShownItem {
  readonly key: string;
  /** The text of the value. The page of `browse` has the record itself, which is easier to edit. */
  readonly value: unknown;
  readonly encoding?: unknown;
  readonly [TYPES_FIELD]?: unknown;
}

const FIELDS: ReadonlySet<string> = new Set(["key", "value", "encoding", TYPES_FIELD]);

/** The item that these bytes show. Undefined if they have another form. */
export function shownItemIn(bytes: Buffer): ShownItem | undefined {
  if (!bytes.includes('"key"') || !isUtf8(bytes)) return undefined;
  let parsed: unknown;
  try {
    parsed = JSON.parse(bytes.toString());
  } catch {
    // Only the parser can tell whether a text is JSON.
    return undefined;
  }
  return isShownItem(parsed) ? parsed : undefined;
}

/** True if a value has the form of a shown item. */
export function isShownItem(value: unknown): value is ShownItem {
  if (typeof value !== "object" || value === null || !("key" in value && "value" in value)) return false;
  const hasValue = typeof value.value === "string" || TYPES_FIELD in value;
  return typeof value.key === "string" && hasValue && Object.keys(value).every((name) => FIELDS.has(name));
}

/** The value as `get` prints it without `--json`. @throws {@link UsageError} */
export function plainBytesOf({ value, encoding }: ShownItem): Buffer {
  if (encoding !== undefined) {
    if (encoding === "base64" && typeof value === "string" && isEncoded(value, "base64"))
      return Buffer.from(value, "base64");
    throw new UsageError('the item has the field "encoding", which must be "base64", with a value in base64');
  }
  const text = typeof value === "string" ? value : JSON.stringify(value);
  if (!text.isWellFormed()) throw new UsageError("the value of the item has half a character");
  return Buffer.from(text);
}

/** The bytes that hold the value with its types. @throws {@link UsageError} if a type does not fit. */
export function typedBytesOf(item: ShownItem): Buffer {
  try {
    const value = fromTypedJson(plainBytesOf(item).toString(), JSON.stringify(item[TYPES_FIELD]));
    return Buffer.from(STRUCTURED.encode(value));
  } catch (cause) {
    if (!(cause instanceof UsageError || cause instanceof TypeError || cause instanceof RangeError))
      throw cause;
    throw new UsageError(`the item cannot be stored: ${cause.message}`, { cause });
  }
}
