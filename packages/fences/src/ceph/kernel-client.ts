/* The Ceph client of an image that the kernel has mapped, from sysfs (Documentation/ABI/testing/sysfs-bus-rbd). */
import { readdir, readFile, readlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { FenceSetupError } from "../fence-setup-error.ts";

/**
 * The address of the client behind the disk `MAJOR:MINOR`. It stays the same while the disk is open.
 *
 * @throws {@link FenceSetupError} unless the disk is the image `spec`, with a client of its own.
 */
export async function kernelClientOf(
  disk: { readonly number: string; readonly spec: string },
  sysfs = "/sys",
): Promise<string> {
  const name = basename(await readlink(join(sysfs, "dev/block", disk.number)).catch(orEmpty));
  const id = /^rbd(\d+)(?:p\d+)?$/.exec(name)?.[1];
  if (id === undefined)
    throw new FenceSetupError({
      problem: `/sys does not show the disk ${disk.number} as a mapped RBD image`,
      remedy: 'open the device of "rbd map", or the nbd:// URL of a bridge',
    });
  const devices = join(sysfs, "bus/rbd/devices");
  const read = async (device: string, file: string): Promise<string> =>
    (await readFile(join(devices, device, file), "utf8").catch(orEmpty)).trim();
  const parts = await Promise.all(["pool", "pool_ns", "name"].map((file) => read(id, file)));
  const mapped = parts.filter((part) => part !== "").join("/");
  if (mapped !== disk.spec)
    throw new FenceSetupError({ problem: `${name} is the image ${mapped}`, remedy: `write ceph:${mapped}` });
  const client = await read(id, "client_addr");
  const others = (await readdir(devices)).filter((other) => other !== id);
  const isShared = (await Promise.all(others.map((other) => read(other, "client_addr")))).includes(client);
  // Only root with CAP_SYS_ADMIN may read the options. They may hold a key, so no message shows them.
  const options = await read(id, "config_info");
  if (isShared || (options !== "" && !options.split(/[ ,]/).includes("noshare")))
    throw new FenceSetupError({
      problem: `other images may use the Ceph client of ${name}, and would be cut off with it`,
      remedy: `map it with "rbd map --options noshare"`,
    });
  return client;
}

/** Older kernels lack some files, and an image may be unmapped at any time. A file's mode refuses with EACCES, a missing capability with EPERM. */
function orEmpty(error: NodeJS.ErrnoException): string {
  if (["ENOENT", "ENODEV", "EACCES", "EPERM"].includes(error.code ?? "")) return "";
  throw error;
}
