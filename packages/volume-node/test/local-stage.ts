/* Serves a volume of the test's process at local sockets, as `holdfast run` does. */
import { type Logger, SILENT_LOGGER } from "@holdfast/environment";
import type { Hosting } from "@holdfast/remote";
import { type AdminServers, startAdminServers } from "../src/access/admin/admin-servers.ts";
import { newSocketAddresses } from "../src/access/admin/admin-socket.ts";
import { localProof } from "../src/access/socket-caller.ts";
import { superOf } from "../src/files/super-of.ts";

export async function serveCommands(
  url: string,
  hosting: Hosting,
  log: Logger = SILENT_LOGGER,
): Promise<AdminServers> {
  const found = await superOf(url);
  const addresses = await newSocketAddresses({ url, device: found.device });
  return await startAdminServers({ hosting, addresses, proof: localProof(found), log });
}

/** `target` with one method replaced. */
export function withMember<T extends object, Key extends keyof T>(target: T, name: Key, member: T[Key]): T {
  return new Proxy(target, {
    get(_target, key) {
      const found: unknown = key === name ? member : Reflect.get(target, key);
      return typeof found === "function" ? found.bind(target) : found;
    },
  });
}
