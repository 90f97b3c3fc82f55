/* The arguments and options that the commands on items share. */
import { visible } from "@holdfast/environment/internal";
import { type GivenRange, mistakeInRange } from "@holdfast/datasets/internal";
import { sourceOf } from "@holdfast/remote";
import { type KeyEncoding, parseKey, UsageError } from "@holdfast/text";
import { type Command, Option } from "commander";
import type { ItemsTarget } from "../commands/items.ts";
import type { ValueForm } from "../input/readable-items.ts";
import { common, type CommonOptions, gather, withKeyEncoding } from "./common-options.ts";

/** The options of {@link onItems} and {@link atSnapshot}. */
export interface ItemOptions extends CommonOptions {
  readonly dataset: string;
  readonly collection?: string;
  readonly at?: string;
}

/** The options of {@link onKeys}. */
export interface KeyOptions extends ItemOptions {
  readonly keyEncoding: KeyEncoding;
}

/** The parsed flags `--from`, `--to` and `--prefix`, which {@link inRange} adds to a command. */
export interface RangeOptions extends KeyOptions {
  readonly from?: string;
  readonly to?: string;
  readonly prefix?: string;
}

/** The options of {@link byIndex}, and of a scan. */
export interface QueryOptions extends RangeOptions {
  readonly index?: string;
  readonly equals?: readonly string[];
  readonly limit?: string;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
}

/** The options of a query of an index. */
export type IndexQuery = QueryOptions & { readonly index: string };

/** The options of {@link withValueForm}. */
export interface FormOptions {
  readonly string?: boolean;
  readonly raw?: boolean;
}

/** A range of keys; the bounds are included. */
export interface Bounds {
  readonly from?: Uint8Array;
  readonly to?: Uint8Array;
  readonly prefix?: Uint8Array;
}

/** Adds the options of every command on items. */
export function onItems(command: Command, ...args: readonly string[]): Command {
  return common(command, ...args)
    .option("--dataset <name>", "which dataset", "main")
    .addOption(
      new Option("--collection <name>", "which collection; put and import create it").conflicts("dataset"),
    );
}

/** Adds the options of every command that takes keys. */
export function onKeys(command: Command, ...args: readonly string[]): Command {
  return withKeyEncoding(onItems(command, ...args));
}

/** Adds the options of every command that only reads items. */
export function atSnapshot(command: Command): Command {
  return command.option("--at <snapshot>", "read this snapshot; the same as --dataset DATASET@SNAPSHOT");
}

/** Adds the options of every command on a range. */
export function inRange(command: Command): Command {
  return command
    .option("--from <key>", "first key, included")
    .option("--to <key>", "last key, included")
    .option("--prefix <text>", "only keys that begin with it");
}

/** Adds the options of every command on a range of an index. */
export function byIndex(command: Command): Command {
  return command
    .option(
      "--index <name>",
      "use this index of a collection; the range is then that of the field after --equals",
    )
    .option("--equals <value>", "the value of the index's first field; repeat it for the next", gather, []);
}

/** True if the options name an index. @throws {@link UsageError} if only `--equals` is given. */
export function hasIndex(flags: QueryOptions): flags is IndexQuery {
  if (flags.index === undefined && (flags.equals?.length ?? 0) > 0)
    throw new UsageError("--equals needs --index");
  return flags.index !== undefined;
}

/** Adds the options of every command that writes values. */
export function withValueForm(command: Command): Command {
  return command
    .addOption(new Option("--string", "store the text as a JSON string").conflicts("raw"))
    .option("--raw", "store it even if the programs of the dataset cannot read it");
}

/** The form that the options select. */
export function formOf({ string, raw }: FormOptions): ValueForm {
  if (raw === true) return "raw";
  return string === true ? "string" : "checked";
}

/** The volume and dataset that the options select. */
export function target(url: string, { dataset, collection, at, json = false }: ItemOptions): ItemsTarget {
  return {
    url,
    dataset: sourceOf(collection ?? dataset, at),
    isCollection: collection !== undefined,
    isJson: json,
  };
}

/** The key in an argument. */
export function parseKeyArgument(word: string, { keyEncoding, json = false }: KeyOptions): Buffer {
  // An empty key usually comes from an unset shell variable. With --json it is not refused here but by the volume, so
  // that scripts still get the code that they know, ERR_HOLDFAST_KEY_TOO_LONG.
  if (word === "" && !json) throw new UsageError("the key is an empty string; is a variable not set?");
  return parseKey(word, keyEncoding);
}

/** @throws {@link UsageError} for a range that a program would be refused too. */
export function checkRange(range: GivenRange, use: "read" | "delete"): void {
  const mistake = mistakeInRange(range, use, "--");
  if (mistake !== undefined) throw new UsageError(visible(`the range ${mistake.text}`));
}

/** The range in the options. */
export function boundsOf(options: RangeOptions, use: "read" | "delete"): Bounds {
  const [from, to, prefix] = [options.from, options.to, options.prefix].map((word) =>
    word === undefined ? undefined : parseKey(word, options.keyEncoding),
  );
  if (from !== undefined && to !== undefined && Buffer.compare(from, to) > 0)
    throw new UsageError(
      `--from ${options.from} is greater than --to ${options.to}: --from is the smaller key${"reverse" in options ? ", also with --reverse" : ""}`,
    );
  const bounds = { ...(from && { from }), ...(to && { to }), ...(prefix && { prefix }) };
  checkRange(bounds, use);
  return bounds;
}
