/* Finds the limit of a dataset that is being opened, or gives it one. A dataset without a ledger has none, and costs nothing more. */
import { hasCode } from "@holdfast/environment/internal";
import type { Codec } from "@holdfast/datasets/internal";
import { isDatasetName } from "@holdfast/item-store/internal";
import { encodingOf } from "@holdfast/values";
import { type ItemsOptions } from "../calls/options.ts";
import { CallLine } from "../order/call-line.ts";
import { Scope } from "../handle/scope.ts";
import { DatasetLimit, type LimitRequest } from "./dataset-limit.ts";
import { ledgerNameOf } from "./ledger-name.ts";
import { ItemLedger } from "./ledger.ts";
import type { DatasetParts, Limit } from "../transactions/transaction-types.ts";

/** A dataset that is open, and how to open another one. */
export interface LimitedDataset {
  readonly name: string;
  readonly parts: DatasetParts;
  readonly openParts: (scope: Scope, name: string, options: ItemsOptions) => Promise<DatasetParts>;
}

/** A codec that copies nothing, because the writes that the ledger counts have already copied their values. */
const AS_STORED: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: (bytes) => bytes };

/** The limit that the options request. @throws TypeError for `whenFull` without a limit. */
export function limitRequestOf({
  limitBytes,
  whenFull,
}: Omit<ItemsOptions, "encoding">): LimitRequest | undefined {
  if (limitBytes !== undefined) return { limitBytes, whenFull: whenFull ?? "refuse" };
  if (whenFull !== undefined) throw new TypeError('options has "whenFull", which needs "limitBytes"');
  return undefined;
}

/** Undefined if the dataset has no limit. */
export async function openLimit(
  { name, parts, openParts }: LimitedDataset,
  request: LimitRequest | undefined,
  signal: AbortSignal | undefined,
): Promise<Limit | undefined> {
  const create = request !== undefined && request.limitBytes !== Infinity;
  if (!create && !isDatasetName(ledgerNameOf(name))) return undefined;
  const inner = new Scope(parts.scope.shared);
  let rows: DatasetParts;
  try {
    rows = await openParts(inner, ledgerNameOf(name), { create, durability: parts.durability, signal });
  } catch (error) {
    if (!create && hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN")) return undefined;
    throw error;
  }
  const ledger = new ItemLedger({
    rows: { ...rows, line: new CallLine(), encoding: encodingOf("json") },
    items: { ...parts, scope: inner, line: new CallLine(), encoding: AS_STORED },
  });
  const limit = new DatasetLimit(name, ledger);
  return (await limit.begin(request, signal)) ? limit : undefined;
}
