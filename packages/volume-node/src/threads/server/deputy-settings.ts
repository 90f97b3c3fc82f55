import { resolve } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import type { OpenMemberOptions } from "@holdfast/member";
import { completeTiming } from "@holdfast/volume/internal";
import { DEFAULT_LISTEN_ADDRESS } from "../../listen-address.ts";
import type { MemberSettings } from "../../node-member.ts";
import type { DeputySettings } from "./messages.ts";
import type { OpenedVolume } from "../../opened-volume.ts";

/** The settings that a deputy inherits unchanged from its principal. */
const SHARED = [
  "name",
  "votes",
  "pollMaxUs",
  "cacheBytes",
  "longValues",
  "oneHost",
  "oneContainer",
  "socketFolder",
  "rest",
] as const;

/** Matches addresses with port 0, at which a second member can listen too. A fixed port may be the only one that a firewall allows. */
const ANY_PORT = /^(?:(?:tcp|tls):\/\/.*:0|auto(?::0+)?)$/i;

/** The settings of a member's deputy; undefined if another thread could not open that device, or not listen like the member. */
export function deputySettingsOf(
  { url, device, superBlock }: OpenedVolume,
  options: MemberSettings &
    Partial<Pick<DeputySettings, "usesPageCache" | "fence" | "fenceAgent" | "fenceScope">> &
    Pick<OpenMemberOptions, "grower">,
): DeputySettings | undefined {
  const {
    listen = DEFAULT_LISTEN_ADDRESS,
    timing = {},
    usesPageCache = true,
    fence,
    fenceAgent,
    fenceScope,
  } = options;
  if (listen === false || !ANY_PORT.test(listen) || url.startsWith("memory:")) return undefined;
  const path = devicePath(url);
  const shared = SHARED.flatMap((name) => (options[name] === undefined ? [] : [[name, options[name]]]));
  return {
    // The path is made absolute now, because the program may change its working directory before the deputy opens it.
    url: path === undefined ? url : resolve(path),
    identity: device.identity,
    fsid: superBlock.fsid,
    usesPageCache,
    fence,
    fenceAgent,
    fenceScope,
    grower: options.grower && {
      mayGainSpares: options.grower.mayGainSpares(),
      isTight: options.grower.isTight,
    },
    member: { ...Object.fromEntries(shared), listen, timing: completeTiming(timing) },
  };
}
