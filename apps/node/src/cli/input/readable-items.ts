/* Keeps a command from writing an item that the programs of its dataset cannot read: one such item would make each of their scans fail. */
import { utf8 } from "@holdfast/environment";
import { Expectation } from "@holdfast/datasets/internal";
import { isCollection } from "@holdfast/item-store/internal";
import { describeDatasets } from "@holdfast/remote";
import { UsageError } from "@holdfast/text";
import { problemOfItem, recordedEncodingOf, STRUCTURED } from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node";
import { infoOf, readerFor, structuredValueOf } from "../output/structured-text.ts";

/** "checked": as given, if programs can read it. "string": as a string of JSON. "raw": as given, in any case. */
export type ValueForm = "checked" | "string" | "raw";

type Item = Parameters<typeof problemOfItem>[1];

/** The user properties of a dataset. */
export type Properties = Readonly<Record<string, string>>;

interface Target {
  readonly dataset: string;
  readonly form: ValueForm;
}

/**
 * JavaScript may round a number with this many digits. Such a value is compared as bytes, so that two different tokens
 * never count as equal.
 */
const LONG_NUMBER = /(?:\d\.?){16}/;

const PROBLEMS = {
  key: "the key is not valid UTF-8",
  value: "the value is not valid UTF-8",
  json: "the value is not JSON",
} as const;

/** The bytes to store for a value. @throws {@link UsageError} */
export function valueInForm(value: Buffer, form: ValueForm): Buffer {
  if (form !== "string") return value;
  if (problemOfItem("text", { key: value }) !== undefined)
    throw new UsageError(`--string needs text, and ${PROBLEMS.value}`);
  return Buffer.from(utf8.encode(JSON.stringify(value.toString())));
}

/** Resolves with a check of items for a dataset. The check throws a {@link UsageError}. */
export async function itemCheckOf(
  access: Pick<CommandAccess, "call">,
  { dataset, form }: Target,
): Promise<(item: Item) => void> {
  const properties = await propertiesIn(access, { dataset, form });
  return itemCheckFor(dataset, properties);
}

/** Returns a check that throws for an item which programs could not read in the dataset's recorded encoding. */
export function itemCheckFor(dataset: string, properties: Properties): (item: Item) => void {
  const encoding = recordedEncodingOf(properties);
  return (item) => {
    const problem = encoding && problemOfItem(encoding, item);
    if (problem === undefined) return;
    const isStructured =
      problem === "value" && item.value !== undefined && structuredValueOf(item.value) !== undefined;
    const cause = isStructured ? 'the value has the encoding "structured"' : PROBLEMS[problem];
    const remedy = problem === "json" ? "--string to store it as a JSON string, or --raw" : "--raw";
    throw new UsageError(
      `${cause}, and programs read "${dataset}" as ${encoding === "json" ? "JSON" : "text"}: add ${remedy} to store it anyway`,
    );
  };
}

/**
 * Tells whether a stored value meets the condition of a write. A value with types counts as the JSON that `get` shows. JSON is compared
 * by what it decodes to, as the dataset's programs compare it.
 */
export async function conditionCheckOf(
  access: CommandAccess,
  { dataset, form }: Target,
  expected: Uint8Array,
): Promise<(stored: Uint8Array) => boolean> {
  const isSame = (bytes: Uint8Array): boolean => Buffer.compare(bytes, expected) === 0;
  if (form === "raw") return isSame;
  const info = await infoOf(access, dataset);
  const read = readerFor(info);
  const isJson = info !== undefined && (isCollection(info) || recordedEncodingOf(info.user) === "json");
  const isExact = !isJson || LONG_NUMBER.test(Buffer.from(expected).toString());
  const expectation = new Expectation(STRUCTURED, expected);
  return (stored) => {
    const typed = read.typed(stored);
    const shown = typed === undefined ? stored : utf8.encode(typed.json);
    return isExact ? isSame(shown) : expectation.isMetBy(shown);
  };
}

/** The dataset's properties, which decide what may be written. With `--raw` they are ignored, so none are returned. */
export async function propertiesIn(
  access: Pick<CommandAccess, "call">,
  { dataset, form }: Target,
): Promise<Properties> {
  // A name with "@" or "#" is no dataset, so it is not looked up here. The write refuses it later, and gives the
  // reason.
  if (form === "raw" || /[@#]/.test(dataset)) return {};
  const { infos } = await access.call(describeDatasets, { name: dataset, recursive: false });
  return infos[0]?.user ?? {};
}
