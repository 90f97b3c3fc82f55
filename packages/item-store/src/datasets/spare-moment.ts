/* Lets a scan that began on a volume at rest continue after writers have opened the volume. */
import { type Cancel, invariant } from "@holdfast/environment";
import { datasetRange } from "../keys/user-key.ts";
import { findBinding } from "../handles/binding.ts";
import type { Dataset } from "./dataset.ts";
import { isLive } from "../handles/stores.ts";

/**
 * Asks the server to postpone reusing the blocks of the segments that `resting` reads, until the returned function is called. Blocks
 * that were already reused stay lost.
 *
 * @param resting - A dataset of a volume at rest.
 * @param member - Any dataset of a member of the same volume.
 */
export async function spareMoment({
  resting,
  member,
}: Readonly<Record<"resting" | "member", Dataset>>): Promise<Cancel> {
  const [reader, live] = [findBinding(resting), findBinding(member)?.live];
  const manifest = reader !== undefined && !isLive(reader.store) ? reader.store.fixedManifest : undefined;
  invariant(reader !== undefined && manifest !== undefined, "only a volume at rest has a fixed manifest");
  invariant(live !== undefined, "only a member has segments spared");
  return await live.spare(manifest, datasetRange(reader.id));
}
