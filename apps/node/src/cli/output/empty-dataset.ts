/* A program that keeps everything in other datasets would seem to have stored nothing. */
import { QUEUES_DATASET } from "@holdfast/job-queue/internal";
import type { CommandAccess } from "@holdfast/volume-node";
import { firstItems } from "../reach/present-items.ts";
import { printWarning } from "./output.ts";

/** Each dataset costs a scan, and a volume may have thousands. */
const SEARCHED_MAX = 200;
const NAMED_MAX = 10;

/** Names the other datasets that have items, if there are any. */
export async function hintAtOthers(access: CommandAccess, dataset: string, isJson: boolean): Promise<void> {
  const others = (await access.datasets()).filter(
    (name) => name !== dataset && name.split("/")[0] !== QUEUES_DATASET,
  );
  const filled: string[] = [];
  for (const name of others.slice(0, SEARCHED_MAX))
    if (filled.length <= NAMED_MAX && (await firstItems(access, name, { limit: 1 }))?.length !== 0)
      filled.push(name);
  const hints = filled.slice(0, NAMED_MAX).map((name) => `--dataset ${name}`);
  if (filled.length > NAMED_MAX || others.length > SEARCHED_MAX)
    hints.push('--dataset with a name from "holdfast dataset list"');
  if (hints.length > 0)
    printWarning(isJson, `the dataset "${dataset}" is empty; to read another one, add ${hints.join(" or ")}`);
}
