/* The options of the commands on items. The implementations are loaded on demand. */
import { parseDuration, parseLimit, UsageError } from "@holdfast/text";
import { type Command, Option } from "commander";
import { reachOf } from "../options/common-options.ts";
import {
  atSnapshot,
  boundsOf,
  byIndex,
  formOf,
  type FormOptions,
  hasIndex,
  inRange,
  type KeyOptions,
  onKeys,
  parseKeyArgument,
  type QueryOptions,
  type RangeOptions,
  target,
  withValueForm,
} from "../options/item-flags.ts";

interface WriteFlags extends RangeOptions, FormOptions {
  readonly ifAbsent?: boolean;
  readonly ifEquals?: string;
  readonly item?: boolean;
  readonly dropTypes?: boolean;
  readonly expires?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly quiet?: boolean;
}

/** The most keys that one `holdfast del` may name, because all of them are deleted in one transaction. */
const KEYS_MAX = 8192;

const PUT_HELP = `
Examples:
  holdfast put ./data user/ada '{"born":1815}'
  holdfast put ./data owner ada --string --if-absent --expires 30s
  holdfast put ./data owner grace --string --if-equals ada
  holdfast get ./data token --json | sed s/ada/bob/ | holdfast put ./data token - --item

The exit code is 7 if the condition does not hold.`;

const writes = (): Promise<typeof import("./item-writes.ts")> => import("./item-writes.ts");
const queries = (): Promise<typeof import("../collection/index-query.ts")> =>
  import("../collection/index-query.ts");
const ranges = (): Promise<typeof import("./item-ranges.ts")> => import("./item-ranges.ts");

/** Adds `put`, `get`, `del`, `incr`, `ttl`, `count` and `scan` to the program. */
export function addItemCommands(program: Command): void {
  withValueForm(
    onKeys(
      program.command("put").description('put one value; "-" reads it from standard input'),
      "<key>",
      "<value>",
    ),
  )
    .addOption(new Option("--if-absent", "only if the key does not exist").conflicts("ifEquals"))
    .option("--if-equals <value>", "only if the key has this value")
    .addOption(new Option("--item", "the value is an item as get --json prints it").conflicts("string"))
    .option("--drop-types", "replace a value that has types, such as dates, by plain JSON")
    .option("--expires <time>", "the item expires after this time, such as 90s, 10m or 1d")
    .addHelpText("after", PUT_HELP)
    .action(async (url: string, key: string, value: string, flags: WriteFlags) => {
      const item = {
        key: parseKeyArgument(key, flags),
        value,
        expiresMs: lifetimeOf(flags),
        condition: conditionOf(flags),
        isItem: flags.item === true,
        dropsTypes: flags.dropTypes === true,
        form: formOf(flags),
      };
      return (await writes()).runPut(target(url, flags), item, reachOf(flags));
    });
  onKeys(
    atSnapshot(program.command("get").description("print the value of a key, or the items of several")),
    "<key>",
  )
    .argument("[keys...]", "with further keys, each item is a line as scan prints it")
    .option("--index <name>", "use this index of a collection; the keys are then the values of its fields")
    .action(async (url: string, first: string, others: string[], flags: QueryOptions) => {
      if (hasIndex(flags)) return (await queries()).getByIndex(url, [first, ...others], flags);
      const keys = [first, ...others].map((word) => parseKeyArgument(word, flags));
      const command = { ...target(url, flags), keys, keyEncoding: flags.keyEncoding };
      return (await import("./get.ts")).runGet(command, reachOf(flags));
    });
  inRange(onKeys(program.command("del").description("delete keys, all at once, or a range of keys")))
    .argument("[keys...]", "each 1 to 1024 bytes; they need not exist")
    .option("--if-equals <value>", "only if the one key has this value")
    .option("--yes", 'confirm that --prefix "" means every key')
    .addOption(new Option("--dry-run", "count the items, and delete nothing").conflicts("ifEquals"))
    .option("--quiet", "show no progress")
    .action(deleteItems);
  onKeys(program.command("incr").description("add to a counter, and print the sum"), "<key>")
    .argument("[by]", "a whole number, also a negative one", "1")
    .option("--raw", "create it even if the programs of the dataset cannot read its key")
    .option("--expires <time>", "if this call creates the counter, it expires after this time")
    .action(async (url: string, key: string, by: string, flags: WriteFlags) => {
      const step = {
        key: parseKeyArgument(key, flags),
        by: parseStep(by),
        expiresMs: lifetimeOf(flags),
        form: formOf(flags),
      };
      return (await writes()).runIncrement(target(url, flags), step, reachOf(flags));
    });
  onKeys(program.command("ttl").description("print the seconds until an item expires"), "<key>").action(
    async (url: string, key: string, flags: KeyOptions) =>
      (await import("./ttl.ts")).runTtl(target(url, flags), parseKeyArgument(key, flags), reachOf(flags)),
  );
  byIndex(inRange(onKeys(atSnapshot(program.command("count").description("print the number of items")))))
    .option("--quiet", "show no progress")
    .action(async (url: string, flags: QueryOptions & { quiet?: boolean }) =>
      hasIndex(flags)
        ? (await queries()).countByIndex(url, flags)
        : (await ranges()).runCount(
            { ...target(url, flags), isQuiet: flags.quiet === true },
            boundsOf(flags, "read"),
            reachOf(flags),
          ),
    );
  byIndex(inRange(onKeys(atSnapshot(program.command("scan").description("print items in key order")))))
    .option("--limit <count>", "print at most this many")
    .option("--reverse", "from the greatest key down")
    .option("--keys-only", "print no values")
    .action(async (url: string, flags: QueryOptions) => {
      if (hasIndex(flags)) return (await queries()).scanByIndex(url, flags);
      const { keyEncoding, reverse = false, keysOnly = false } = flags;
      const [bounds, limit] = [boundsOf(flags, "read"), parseLimit(flags.limit)];
      const scan = {
        ...bounds,
        ...(limit !== undefined && { limit }),
        reverse,
        keyEncoding,
        keysOnly,
      };
      return (await import("./items.ts")).runScan(target(url, flags), scan, reachOf(flags));
    });
}

async function deleteItems(url: string, words: string[], flags: WriteFlags): Promise<void> {
  const [where, bounds, condition] = [target(url, flags), boundsOf(flags, "delete"), conditionOf(flags)];
  const keys = words.map((word) => parseKeyArgument(word, flags));
  const isRange = Object.keys(bounds).length > 0;
  if (isRange === keys.length > 0)
    throw new UsageError("give either keys, or a range by --prefix, --from or --to");
  if (keys.length > KEYS_MAX) throw new UsageError(`one call can delete at most ${KEYS_MAX} keys`);
  if (condition !== undefined) {
    const [key] = keys;
    if (key === undefined || keys.length > 1) throw new UsageError("--if-equals takes exactly one key");
    return (await writes()).runDeleteIf(where, { key, condition }, reachOf(flags));
  }
  const command = { ...where, isQuiet: flags.quiet === true };
  if (flags.dryRun === true)
    return (await ranges()).rehearseDelete(command, { keys, ...bounds }, reachOf(flags));
  if (!isRange) return (await writes()).runDelete(where, keys, reachOf(flags));
  if (flags.prefix === "" && flags.yes !== true)
    throw new UsageError(
      "--prefix is empty and matches every key: confirm that with --yes; is a variable not set?",
    );
  return (await ranges()).runDeleteRange(command, bounds, reachOf(flags));
}

function conditionOf({ ifAbsent, ifEquals }: WriteFlags): { expected: Buffer | undefined } | undefined {
  if (ifEquals !== undefined) return { expected: Buffer.from(ifEquals) };
  return ifAbsent === true ? { expected: undefined } : undefined;
}

function lifetimeOf({ expires }: WriteFlags): number | undefined {
  return expires === undefined ? undefined : Math.round(parseDuration(expires));
}

function parseStep(text: string): number {
  if (!/^[+-]?\d+$/.test(text) || !Number.isSafeInteger(Number(text)))
    throw new UsageError(
      `a counter changes by a whole number within ±${Number.MAX_SAFE_INTEGER}, not "${text}"`,
    );
  return Number(text);
}
