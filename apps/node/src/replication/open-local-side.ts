import { btrfsEndpoint, zfsEndpoint } from "@holdfast/dataset-endpoints";
import type { DatasetReceiver, DatasetSender } from "@holdfast/environment";
import type { LocalSide } from "./side-address.ts";
import type { MembershipOptions } from "./side-membership.ts";

/** Opens a side of this host; for `stranger`s, who must not reach anything else of it, with more care. */
export async function openLocalSide(
  side: LocalSide,
  user: "owner" | "stranger" = "owner",
  options: MembershipOptions = {},
): Promise<DatasetSender & DatasetReceiver> {
  const { root } = side;
  switch (side.type) {
    case "volume":
      return (await import("./volume-side.ts")).volumeSide(side, { ...options, mayCreate: user === "owner" });
    case "zfs":
      return zfsEndpoint({ root });
    case "btrfs":
      return btrfsEndpoint({ root, mustConfine: user === "stranger" });
  }
}
