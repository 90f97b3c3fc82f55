/* Makes the bytes that `put` stores. It refuses a value that programs would get changed, and an edit that has lost the types of its item. */
import { HoldfastError } from "@holdfast/environment";
import { shortened } from "@holdfast/monitoring";
import { lossIn, lossText, TYPES_FIELD } from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import { problemOfItem, recordedEncodingOf, shownEncodingOf } from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node";
import { toExportedKey } from "../options/record-format.ts";
import { readerOfEncoding, structuredValueOf } from "../output/structured-text.ts";
import { itemCheckFor, propertiesIn, type ValueForm, valueInForm } from "./readable-items.ts";
import { plainBytesOf, type ShownItem, shownItemIn, typedBytesOf } from "./shown-item.ts";
import { formatCheckOf } from "./stored-format.ts";

/** The arguments and options of `put` that decide on its value. */
export interface GivenPut {
  readonly key: Buffer;
  readonly value: Buffer;
  /** The value of `--if-equals`. */
  readonly expected: Buffer | undefined;
  readonly form: ValueForm;
  /** True if the value is an item as `get --json` shows it. */
  readonly isItem: boolean;
  /** True if the types of a stored value need no protection. */
  readonly dropsTypes: boolean;
}

/** The dataset of a `put`. */
export interface PutTarget {
  readonly dataset: string;
  readonly hasRecords: boolean;
  readonly isFolder: boolean;
}

/** Resolves with the value to store, and the one to compare. @throws {@link UsageError} */
export async function preparePut(
  access: CommandAccess,
  { dataset, hasRecords, isFolder }: PutTarget,
  given: GivenPut,
): Promise<Pick<GivenPut, "value" | "expected">> {
  const { key, form } = given;
  const properties = hasRecords ? {} : await propertiesIn(access, { dataset, form });
  const encoding = hasRecords ? "json" : shownEncodingOf(properties);
  const mayHaveTypes = form !== "raw" && (encoding ?? "json") === "json";
  const isJson = hasRecords || recordedEncodingOf(properties) === "json";
  const takesItems = given.isItem || (mayHaveTypes && form === "checked");

  const item = takesItems ? itemOf(given) : undefined;
  const plain = item === undefined ? valueInForm(given.value, form) : plainBytesOf(item);
  const namesTypes = item !== undefined && TYPES_FIELD in item;
  if (namesTypes && !mayHaveTypes && form !== "raw")
    throw new UsageError(
      `the item has types, and "${dataset}" has the encoding "${encoding}": add --raw to store it anyway`,
    );
  const hasTypes = namesTypes || structuredValueOf(plain) !== undefined;
  itemCheckFor(
    dataset,
    properties,
  )(item !== undefined && hasTypes && isJson ? { key } : { key, value: plain });

  // Programs read a folder as JSON by default. But there a bare number is more likely the token of a script.
  const isDocument =
    mayHaveTypes && encoding === undefined && isFolder && /^\s*[[{]/.test(plain.toString("latin1"));
  // An item that has its value in place, and not as text, was rounded when it was parsed.
  if (isJson || isDocument || namesTypes)
    checkLoss(item === undefined || typeof item.value === "string" ? plain : given.value, {
      takesRaw: !hasRecords && !namesTypes,
    });
  if (mayHaveTypes && (isJson || encoding === undefined) && !hasTypes && !given.dropsTypes)
    await checkStoredTypes(access, { dataset, key, encoding });

  const value = namesTypes ? typedBytesOf(item) : plain;
  if (hasTypes && form !== "raw") (await formatCheckOf(access))(structuredValueOf(value));

  const compared = given.expected && takesItems ? shownItemIn(given.expected) : undefined;
  return {
    value,
    expected:
      compared !== undefined && (given.isItem || TYPES_FIELD in compared)
        ? plainBytesOf(compared)
        : given.expected && valueInForm(given.expected, form),
  };
}

/** The item that the value shows. Without `--item`, only its types tell it from a value with such fields. */
function itemOf({ key, value, isItem }: GivenPut): ShownItem | undefined {
  const item = shownItemIn(value);
  if (item === undefined && isItem)
    throw new UsageError(
      `--item needs one item as "get --json" prints it, with no other fields than "key", "value", "encoding" and "${TYPES_FIELD}"`,
    );
  if (item === undefined || isItem || TYPES_FIELD in item) return item;
  const own = item.encoding === "base64" ? key.toString("base64") : toExportedKey(key).key;
  if (item.key !== own) return undefined;
  throw new UsageError(
    'the value looks like this item as "get --json" prints it: add --item to store the value within it, or --raw to store it whole',
  );
}

function checkLoss(value: Buffer, { takesRaw }: { readonly takesRaw: boolean }): void {
  if (problemOfItem("json", { key: new Uint8Array(), value }) !== undefined) return;
  const loss = lossIn(value.toString());
  if (loss === undefined) return;
  const remedy = loss.number === undefined ? "keep only one" : "put it in quotes to keep it as text";
  throw new UsageError(`${lossText(loss)}: ${remedy}${takesRaw ? ", or add --raw to store it anyway" : ""}`);
}

async function checkStoredTypes(
  access: CommandAccess,
  {
    dataset,
    key,
    encoding,
  }: { readonly dataset: string; readonly key: Buffer; readonly encoding: string | undefined },
): Promise<void> {
  // The write refuses a snapshot, and gives the reason.
  if (/[@#]/.test(dataset)) return;
  const stored = await access.get(dataset, key).catch((error: unknown) => {
    // A damaged value has no types left to keep, and must stay replaceable.
    if (error instanceof HoldfastError && error.category === "corruption") return undefined;
    throw error;
  });
  const notes = stored && readerOfEncoding(encoding).typed(stored)?.notes;
  const note = notes?.find(([, type]) => type !== "-0");
  if (note === undefined) return;
  const [path, type] = note;
  const place = path === "" ? "" : ` at ${JSON.stringify(shortened(path, 60))}`;
  throw new UsageError(
    `the stored value has the type ${type}${place}, and the new one names no types: edit what "get --json" prints, and put that; or add --drop-types to replace the value`,
  );
}
