/* The items of the collection "things", as an earlier release or a tool sees them. */
import { join } from "node:path";
import type { Writes } from "@holdfast/collection";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { storeOver, subjectOf } from "../../src/collection/called-store.ts";

export async function withRawItems<R>(folder: string, body: (items: Writes) => R | Promise<R>): Promise<R> {
  await using volume = await openPatientVolume(join(folder, "volume.hf"));
  const dataset = await volume.dataset("things");
  return await storeOver(subjectOf("things", volume), (run) => dataset.transaction(run)).transact(body);
}
