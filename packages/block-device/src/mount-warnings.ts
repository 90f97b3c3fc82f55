/*
 * Tells the user of a volume on an unsafe mount, or refuses to write there.
 */
import type { Logger } from "@holdfast/environment";
import { checkText, objectWith } from "@holdfast/environment/stable";
import { devicePath } from "./device-path.ts";
import { openError } from "./device-request.ts";
import { isOnNetwork } from "./file-place.ts";
import { mountHazards } from "./mount-hazards.ts";
import { type Mount, mountOf } from "./mounts.ts";

/** Warns once for each unsafe option of the mount that holds a device's file. The device must exist. */
export async function warnOfMount(url: string, log: Pick<Logger, "warn">): Promise<void> {
  checkText("url", url);
  objectWith("warn")("log", log);
  const mount = await networkMountOf(devicePath(url));
  if (mount !== undefined) warnOfHazards(url, mount, log);
}

/**
 * Refuses to write to a volume on an unsafe mount, unless the option or the environment accepts the risk.
 *
 * @param path - The volume's file, or an existing folder on the same mount.
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN`
 */
export async function checkMount(
  url: string,
  {
    path = devicePath(url),
    unsafeMount,
  }: { readonly path?: string; readonly unsafeMount: boolean | undefined },
): Promise<void> {
  if (unsafeMount ?? process.env["HOLDFAST_UNSAFE_MOUNT"] === "1") return;
  const mount = await networkMountOf(path);
  const hazards = mount === undefined ? [] : mountHazards(mount);
  if (mount === undefined || hazards.length === 0) return;
  const causes = hazards
    .map(({ option, danger, remedy }) => `"${option}" (${danger}: ${remedy})`)
    .join(" and ");
  throw openError(
    url,
    `it can lose data, because ${mount.point} is mounted with ${causes}. To accept that, pass the option unsafeMount of the volume, or set HOLDFAST_UNSAFE_MOUNT=1`,
  );
}

async function networkMountOf(path: string | undefined): Promise<Mount | undefined> {
  if (path === undefined || process.platform !== "linux" || !(await isOnNetwork(path))) return undefined;
  return await mountOf(path);
}

/** Logs a warning for each option of this mount with which the volume can lose data. */
export function warnOfHazards(url: string, mount: Mount, log: Pick<Logger, "warn">): void {
  for (const { option, danger, remedy: advice } of mountHazards(mount))
    log.warn(
      { event: "device.unsafe-mount", device: url, mount: mount.point, option, danger, advice },
      "the volume can lose data on this mount",
    );
}
