/*
 * `holdfast replicate reset` and `set-aside`: the commands that the message of a conflict between volumes offers.
 */
import { parseLocalSide, resetDataset, setDatasetAside, type VolumeSide } from "@holdfast/replication-jobs";
import { UsageError } from "@holdfast/text";
import { DEFAULT_LISTEN_ADDRESS, superOf, Volume } from "@holdfast/volume-node";
import { openGrowing } from "@holdfast/database";
import { withEnding } from "../ending.ts";
import { print } from "../output/output.ts";
import { joinWith, useAndLeave } from "../reach/reach.ts";

/** The options of both commands. */
export interface ResolveOptions {
  readonly json?: boolean;
  readonly listen?: string;
}

/** The longest wait for the volume's server. */
const WAIT_MS = 60_000;

/** Resets `URL#DATASET@SNAPSHOT`. */
export async function runReset(text: string, options: ResolveOptions): Promise<void> {
  const [, place, snapshot] = /^(.*#[^#@]+)@([^#@]+)$/s.exec(text) ?? [];
  if (place === undefined || snapshot === undefined)
    throw new UsageError(`"${text}" is not a snapshot of a volume: write it like backup.hf#users@monday`);
  const { url, root } = datasetSide(place);
  const destroyed = await withVolume(url, options, async (volume, signal) =>
    resetDataset(await volume.dataset(root, { signal }), snapshot, signal),
  );
  await print(options.json === true, { dataset: root, snapshot, destroyed }, [
    `${place} is a replica at ${snapshot}${destroyed.length === 0 ? "" : `; destroyed: ${destroyed.join(", ")}`}`,
  ]);
}

/** Sets `URL#DATASET` aside. */
export async function runSetAside(text: string, options: ResolveOptions): Promise<void> {
  const { url, root } = datasetSide(text);
  const dataset = await withVolume(url, options, (volume, signal) => setDatasetAside(volume, root, signal));
  await print(options.json === true, { dataset, formerName: root }, [`${text} is now ${url}#${dataset}`]);
}

function datasetSide(text: string): VolumeSide {
  const side = parseLocalSide(text);
  if (side.type !== "volume" || side.root === "")
    throw new UsageError(`"${text}" is not a dataset of a volume: write it like backup.hf#users`);
  return side;
}

function withVolume<T>(
  url: string,
  options: ResolveOptions,
  use: (volume: Volume, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { json: isJson = false, listen = DEFAULT_LISTEN_ADDRESS } = options;
  return withEnding(async (ending) => {
    const volume = await joinWith(
      // Setting `main` aside copies its values, however long they are.
      (path, given) => openGrowing(path, { ...given, longValues: true }),
      { url, found: await superOf(url), waitMs: WAIT_MS, listen, isJson, purpose: "any" },
      ending,
    );
    return await useAndLeave(volume, isJson, () =>
      use(new Volume(volume), ending).catch((error: unknown) => {
        throw ending.aborted ? ending.reason : error;
      }),
    );
  });
}
