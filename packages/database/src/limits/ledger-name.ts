/* A ledger is a child of its dataset, so renames, backups and recursive replication take it along. */
import { unlessCode } from "@holdfast/platform-node/internal";
import type { Volume } from "@holdfast/volume-node";

const SUFFIX = "/holdfast.limit";

/** The name of a dataset's ledger. */
export function ledgerNameOf(name: string): string {
  return name + SUFFIX;
}

/** True for the name of a ledger. */
export function isLedgerName(name: string): boolean {
  return name.endsWith(SUFFIX);
}

/** True if only its ledger keeps a dataset from being destroyed. */
export async function hasOnlyLedger(
  volume: Volume,
  name: string,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const infos = await unlessCode(
    volume.datasetInfos({ under: name, signal }),
    "ERR_HOLDFAST_DATASET_UNKNOWN",
  );
  const [, child, other] = infos ?? [];
  if (child?.name !== ledgerNameOf(name) || other !== undefined) return false;
  return (await (await volume.dataset(name, signal)).snapshots({ signal })).length === 0;
}
