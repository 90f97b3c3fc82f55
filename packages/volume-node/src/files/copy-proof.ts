/*
 * Decides when a device that does not show a live server's writes is certainly a copy (B10).
 *
 * One kernel shows the same bytes of a local file to all its processes. Another kernel can reach a file on this host's own file system only
 * over a network, or as a guest's disk through this kernel. A folder that guests share may have a cache in each of them, and a disk that
 * looks local may be a guest's, behind the cache of its host.
 */
import { devicePath, isOnLocalDisk, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import type { ProcessIdentity } from "@holdfast/environment";
import type { ProcessRecord } from "@holdfast/volume";

/** Returns a predicate that says whether the device is certainly a copy if it does not show a given server's beacon. */
export async function proofOfCopy(
  { url, isLocal, identity }: Pick<OpenedBlockDevice, "url" | "isLocal" | "identity">,
  own: Pick<ProcessIdentity, "bootId" | "hostName">,
): Promise<(server: ProcessRecord) => boolean> {
  if (!isLocal || identity.startsWith("disk:")) return () => false;
  const path = devicePath(url);
  const isOfThisKernel = path === undefined || (await isOnLocalDisk(path));
  // Without a boot id, as on macOS, the host name identifies the host.
  const isHere = ({ bootId, hostName }: ProcessRecord): boolean =>
    bootId === "" || own.bootId === "" ? hostName === own.hostName : bootId === own.bootId;
  return (server) => server.isDeviceLocal && (isOfThisKernel || isHere(server));
}
