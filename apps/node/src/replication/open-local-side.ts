import { btrfsEndpoint, zfsEndpoint } from "@holdfast/dataset-endpoints";
import type { DatasetReceiver, DatasetSender } from "@holdfast/environment";
import type { LocalSide } from "./side-address.ts";

/** Opens a side of this host; for `stranger`s, who must not reach anything else of it, with more care. */
export async function openLocalSide(
  side: LocalSide,
  user: "owner" | "stranger" = "owner",
  listen?: string,
): Promise<DatasetSender & DatasetReceiver> {
  const { root } = side;
  switch (side.type) {
    case "volume":
      return (await import("./volume-side.ts")).volumeSide(side, { mayCreate: user === "owner", listen });
    case "zfs":
      return zfsEndpoint({ root });
    case "btrfs":
      return btrfsEndpoint({ root, mustConfine: user === "stranger" });
  }
}
