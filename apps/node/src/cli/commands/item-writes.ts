/* `holdfast put`, `incr`, and `del` of named keys. */
import { isUtf8 } from "node:buffer";
import { HoldfastError } from "@holdfast/environment";
import { checkItem, compareAndSet, deleteKeys, increment, type SentChange } from "@holdfast/remote";
import { nameOfKey } from "@holdfast/text";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import { ConditionError, ExitCode, exitCodeFor } from "../exit-codes.ts";
import { type GivenPut, preparePut } from "../input/put-value.ts";
import { conditionCheckOf, itemCheckOf, type ValueForm, valueInForm } from "../input/readable-items.ts";
import { readValue, valueBytesMaxOf } from "../input/value-input.ts";
import { toExportedKey } from "../options/record-format.ts";
import { print } from "../output/output.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { type ItemsUse, withItems } from "../reach/with-items.ts";
import type { ItemsTarget } from "./items.ts";

/** What a key must hold for a write to happen. */
export interface ItemCondition {
  /** The value that the item must have for the write to happen. Undefined if the item must not exist. */
  readonly expected: Buffer | undefined;
}

interface Write {
  readonly key: Buffer;
  readonly expiresMs: number | undefined;
  readonly form: ValueForm;
}

interface Put extends Write, Pick<GivenPut, "isItem" | "dropsTypes"> {
  readonly value: string;
  readonly condition: ItemCondition | undefined;
}

interface ConditionalChange extends ItemCondition {
  readonly change: SentChange & { readonly key: Buffer };
  readonly form: ValueForm;
}

interface Facts {
  readonly hasRecords: boolean;
}

interface PreparedReach<Prepared> extends ReachOptions {
  readonly use: ItemsUse;
  /** Runs before the command sends its write, and throws to prevent the write. */
  readonly prepare: (access: CommandAccess, facts: Facts) => Promise<Prepared>;
}

/** Refusals that come before anything is written. */
const NOTHING_DONE: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_REOPENING",
  "ERR_HOLDFAST_NO_SPACE",
  "ERR_HOLDFAST_SPACE_QUARANTINED",
  "ERR_HOLDFAST_COMMIT_QUEUE_FULL",
]);

class UnansweredError extends HoldfastError<"ERR_HOLDFAST_OUTCOME_UNKNOWN", Record<string, never>> {
  static override readonly name: string = "UnansweredError";

  constructor(cause: { readonly code: string }) {
    const message = `the write was sent and ended with ${cause.code}, so it may have happened: read the key before you repeat it`;
    super("ERR_HOLDFAST_OUTCOME_UNKNOWN", "io", message, {}, { cause });
  }
}

/** Puts one value; `-` reads it from standard input. */
export async function runPut(target: ItemsTarget, item: Put, given: ReachOptions): Promise<void> {
  const { dataset, isJson } = target;
  const { key, condition, form, expiresMs, isItem } = item;
  const bytesMax = valueBytesMaxOf(given);
  const text = await readValue(item.value, bytesMax);
  checkItem(key, valueInForm(text, form), bytesMax);
  // In a folder the command joins the volume itself: a member that `holdfast run` has started would neither grow the
  // volume nor accept a long value.
  const isFolder = given.isFolder === true;
  const reach = { ...given, worksAlone: isFolder, use: "adding" as const };
  const dropsTypes = item.dropsTypes || (condition !== undefined && condition.expected === undefined);
  const typed = { key, value: text, expected: condition?.expected, form, isItem, dropsTypes };
  const prepare = async (access: CommandAccess, { hasRecords }: Facts): Promise<ConditionalChange> => {
    const { value, expected } = await preparePut(access, { dataset, hasRecords, isFolder }, typed);
    checkItem(key, value, bytesMax);
    return { change: { key, value, expiresMs }, expected, form };
  };
  const write = async (access: CommandAccess, facts: Facts): Promise<ConditionalChange> => {
    const prepared = await prepare(access, facts);
    await access.write(dataset, [prepared.change]);
    return prepared;
  };
  const { change } = await (condition === undefined
    ? withItems(target, reach, write)
    : changeIf(target, { ...reach, prepare }));
  await print(isJson, { ...toExportedKey(key), bytes: change.value?.length, dataset }, []);
}

/** Adds to a counter and prints the sum. */
export async function runIncrement(
  target: ItemsTarget,
  step: Write & { readonly by: number },
  reach: ReachOptions,
): Promise<void> {
  const { dataset, isJson } = target;
  checkItem(step.key, undefined);
  const { key, by, expiresMs, form } = step;
  // A counter's value is valid both as JSON and as text, so only its key can be unreadable for programs.
  const prepare = async (access: CommandAccess): Promise<void> =>
    isUtf8(key) ? undefined : (await itemCheckOf(access, { dataset, form }))({ key });
  const { sum: value } = await writeOnce(target, { ...reach, use: "changing", prepare }, (access) =>
    access.call(increment, { dataset: writtenDataset(dataset), key, by, lifetime: { expiresMs } }),
  );
  await print(isJson, { ...toExportedKey(step.key), value, dataset }, [String(value)]);
}

/** Deletes keys, all at once. */
export function runDelete(target: ItemsTarget, keys: readonly Buffer[], reach: ReachOptions): Promise<void> {
  const { dataset, isJson } = target;
  for (const key of keys) checkItem(key, undefined);
  return withItems(target, { ...reach, use: "changing" }, async (access) => {
    // Only the output of --json has the number of deleted keys, which costs a read of each key.
    if (isJson)
      await print(
        true,
        { ...(await access.call(deleteKeys, { dataset: writtenDataset(dataset), keys })), dataset },
        [],
      );
    else
      await access.batch(
        dataset,
        keys.map((key) => ({ key })),
      );
  });
}

/** Deletes a key if it has the expected value. */
export async function runDeleteIf(
  target: ItemsTarget,
  { key, condition }: { readonly key: Buffer; readonly condition: ItemCondition },
  reach: ReachOptions,
): Promise<void> {
  const { dataset, isJson } = target;
  checkItem(key, undefined);
  const deletion: ConditionalChange = { ...condition, change: { key, value: undefined }, form: "checked" };
  await changeIf(target, { ...reach, use: "changing", prepare: async () => deletion });
  await print(isJson, { deleted: 1, dataset }, []);
}

async function changeIf(
  target: ItemsTarget,
  reach: PreparedReach<ConditionalChange>,
): Promise<ConditionalChange> {
  const { dataset } = target;
  return await writeOnce(target, reach, async (access, prepared) => {
    const { change, expected, form } = prepared;
    const swap = async (bytes: Uint8Array | undefined): Promise<boolean> =>
      (await access.call(compareAndSet, { dataset: writtenDataset(dataset), expected: bytes, change })).isSet;
    if (await swap(expected)) return prepared;
    if (expected === undefined) throw unmet(change.key, expected);
    const isMetBy = await conditionCheckOf(access, { dataset, form }, expected);
    for (;;) {
      const stored = await access.get(dataset, change.key);
      if (stored === undefined || !isMetBy(stored)) throw unmet(change.key, expected);
      if (await swap(stored)) return prepared;
    }
  });
}

/** Makes a write that must not be repeated. Exit codes 4 and 5 invite a retry, so they are used only if nothing was written. */
async function writeOnce<Prepared, Reply>(
  target: ItemsTarget,
  reach: PreparedReach<Prepared>,
  write: (access: CommandAccess, prepared: Prepared) => Promise<Reply>,
): Promise<Reply> {
  const state = { isSent: false };
  try {
    return await withItems(target, reach, async (access, facts) => {
      const prepared = await reach.prepare(access, facts);
      state.isSent = true;
      return await write(access, prepared);
    });
  } catch (error) {
    if (!state.isSent || !(error instanceof HoldfastError) || NOTHING_DONE.has(error.code)) throw error;
    const code = exitCodeFor(error);
    throw code === ExitCode.unavailable || code === ExitCode.fenced ? new UnansweredError(error) : error;
  }
}

function unmet(key: Buffer, expected: Uint8Array | undefined): ConditionError {
  const reason = expected === undefined ? "exists already" : "does not have the expected value";
  return new ConditionError(`the key ${nameOfKey(key)} ${reason}: nothing was changed`);
}
