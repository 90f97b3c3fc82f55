import { spawn } from "node:child_process";
import { btrfsEndpoint, type StartCommand, zfsEndpoint } from "@holdfast/dataset-endpoints";
import type { DatasetReceiver, DatasetSender } from "@holdfast/environment";
import type { LocalSide } from "./side-address.ts";
import type { MembershipOptions } from "./side-membership.ts";
import type { SideSettings } from "./side-settings.ts";

/** Opens a side of this host. A `stranger` is confined, and must not reach anything else on the host. */
export async function openLocalSide(
  side: LocalSide,
  user: "owner" | "stranger",
  { settings = {}, ...options }: MembershipOptions & { readonly settings?: SideSettings | undefined } = {},
): Promise<DatasetSender & DatasetReceiver> {
  const { root } = side;
  const { encrypted = "raw", properties = {}, compressed, confine = false, "run-with": words } = settings;
  const start = words === undefined ? {} : { run: startWith(words) };
  switch (side.type) {
    case "volume":
      return (await import("./volume-side.ts")).volumeSide(side, { ...options, mayCreate: user === "owner" });
    case "zfs":
      return zfsEndpoint({ root, encrypted, properties, ...start });
    case "btrfs":
      return btrfsEndpoint({ root, compressed, mustConfine: confine || user === "stranger", ...start });
  }
}

/** The endpoints read the messages of their commands in English. */
function startWith([program = "", ...words]: readonly string[]): StartCommand {
  return (name, args) => spawn(program, [...words, name, ...args], { env: { ...process.env, LC_ALL: "C" } });
}
