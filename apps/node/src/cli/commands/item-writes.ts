/* `holdfast put`, `incr`, and `del` of named keys. */
import { isUtf8 } from "node:buffer";
import { HoldfastError } from "@holdfast/environment";
import { checkItem, compareAndSet, deleteKeys, increment, type SentChange } from "@holdfast/remote/internal";
import { nameOfKey, UsageError } from "@holdfast/text";
import { problemOfItem } from "@holdfast/values";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node/light";
import { ConditionError, ExitCode, exitCodeFor } from "../exit-codes.ts";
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
  readonly expected: Uint8Array | undefined;
}

interface Write {
  readonly key: Buffer;
  readonly expiresMs: number | undefined;
  readonly form: ValueForm;
}

interface CheckedReach extends ReachOptions {
  readonly use: ItemsUse;
  /** A check that runs before the command sends its write, and throws to prevent the write. */
  readonly check?: (access: CommandAccess, facts: { readonly hasRecords: boolean }) => Promise<void>;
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
export async function runPut(
  target: ItemsTarget,
  item: Write & { readonly value: string; readonly condition: ItemCondition | undefined },
  given: ReachOptions,
): Promise<void> {
  const { dataset, isJson } = target;
  const { key, condition, form } = item;
  const bytesMax = valueBytesMaxOf(given);
  const value = valueInForm(await readValue(item.value, bytesMax), form);
  checkItem(key, value, bytesMax);
  // In a folder the command joins the volume itself: a member that `holdfast run` has started would neither grow the
  // volume nor accept a long value.
  const reach = { ...given, worksAlone: given.isFolder === true, use: "adding" as const };
  const change = { key, value, expiresMs: item.expiresMs };
  const check: CheckedReach["check"] = async (access, { hasRecords }) => {
    if (!hasRecords) return (await itemCheckOf(access, { dataset, form }))(change);
    const { lossIn, lossText } = await import("@holdfast/records");
    const loss = problemOfItem("json", change) === undefined ? lossIn(value.toString()) : undefined;
    if (loss !== undefined)
      throw new UsageError(
        `${lossText(loss)}: ${loss.number === undefined ? "keep only one" : "put it in quotes to keep it as text"}`,
      );
  };
  if (condition === undefined)
    await withItems(target, reach, (access, facts) =>
      check(access, facts).then(() => access.write(dataset, [change])),
    );
  else {
    const expected = condition.expected && valueInForm(Buffer.from(condition.expected), form);
    await changeIf(target, { change, condition: { expected }, form }, { ...reach, check });
  }
  await print(isJson, { ...toExportedKey(key), bytes: value.length, dataset }, []);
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
  const check = async (access: CommandAccess): Promise<void> =>
    isUtf8(key) ? undefined : (await itemCheckOf(access, { dataset, form }))({ key });
  const { sum: value } = await writeOnce(target, { ...reach, use: "changing", check }, (access) =>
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
  await changeIf(target, { change: { key, value: undefined }, condition }, { ...reach, use: "changing" });
  await print(isJson, { deleted: 1, dataset }, []);
}

async function changeIf(
  target: ItemsTarget,
  {
    change,
    condition: { expected },
    form = "checked",
  }: {
    readonly change: SentChange & { readonly key: Buffer };
    readonly condition: ItemCondition;
    readonly form?: ValueForm;
  },
  reach: CheckedReach,
): Promise<void> {
  const { dataset } = target;
  const isSet = await writeOnce(target, reach, async (access) => {
    const swap = async (bytes: Uint8Array | undefined): Promise<boolean> =>
      (await access.call(compareAndSet, { dataset: writtenDataset(dataset), expected: bytes, change })).isSet;
    if (await swap(expected)) return true;
    if (expected === undefined) return false;
    const isMetBy = await conditionCheckOf(access, { dataset, form }, expected);
    for (;;) {
      const stored = await access.get(dataset, change.key);
      if (stored === undefined || !isMetBy(stored)) return false;
      if (await swap(stored)) return true;
    }
  });
  if (!isSet) throw unmet(change.key, expected);
}

/** Makes a write that must not be repeated. Exit codes 4 and 5 invite a retry, so they are used only if nothing was written. */
async function writeOnce<Reply>(
  target: ItemsTarget,
  reach: CheckedReach,
  write: (access: CommandAccess) => Promise<Reply>,
): Promise<Reply> {
  const state = { isSent: false };
  try {
    return await withItems(target, reach, async (access, facts) => {
      await reach.check?.(access, facts);
      state.isSent = true;
      return await write(access);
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
