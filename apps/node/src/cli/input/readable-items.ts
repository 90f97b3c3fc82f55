/* Keeps a command from writing an item that the programs of its dataset cannot read: one such item would make each of their scans fail. */
import { describeDatasets } from "@holdfast/remote/internal";
import type { CommandAccess } from "../../access/command-access.ts";
import { UsageError } from "../../text/errors.ts";
import { problemOfItem, recordedEncodingOf } from "../../volume/recorded-encoding.ts";

/** "checked": as given, if programs can read it. "string": as a string of JSON. "raw": as given, in any case. */
export type ValueForm = "checked" | "string" | "raw";

type Item = Parameters<typeof problemOfItem>[1];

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
  return Buffer.from(JSON.stringify(value.toString()));
}

/** Resolves with a check of items for a dataset. The check throws a {@link UsageError}. */
export async function itemCheckOf(
  access: Pick<CommandAccess, "call">,
  { dataset, form }: { readonly dataset: string; readonly form: ValueForm },
): Promise<(item: Item) => void> {
  // The write itself refuses the name of a snapshot, with the reason.
  if (form === "raw" || /[@#]/.test(dataset)) return () => {};
  const { infos } = await access.call(describeDatasets, { name: dataset, recursive: false });
  const encoding = recordedEncodingOf(infos[0]?.user ?? {});
  return (item) => {
    const problem = encoding && problemOfItem(encoding, item);
    if (problem === undefined) return;
    const remedy = problem === "json" ? "--string to store it as a JSON string, or --raw" : "--raw";
    throw new UsageError(
      `${PROBLEMS[problem]}, and programs read "${dataset}" as ${encoding === "json" ? "JSON" : "text"}: add ${remedy} to store it anyway`,
    );
  };
}
