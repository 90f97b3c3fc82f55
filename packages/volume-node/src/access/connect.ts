import { type ConnectOptions, connect as connectWith, type RemoteVolume } from "@holdfast/remote";
import { clientPorts } from "./client-ports.ts";

/**
 * Connects to a volume through one of its members, for a program that cannot reach the disk.
 * When that member fails, the client continues with the next address.
 *
 * @param address - `tls://HOST:PORT`; several as an array, or with commas between them.
 * @example
 * await using volume = await connect("tls://db-1:7720,tls://db-2:7720", { key: await readFile("shop.key") });
 * const visits = await (await volume.dataset()).increment("visits");
 * @throws {@link ClientError} `ERR_HOLDFAST_CLIENT_REFUSED`, `ERR_HOLDFAST_CLIENT_LIMIT`, `ERR_HOLDFAST_CLIENT_UNREACHABLE`.
 */
export async function connect(
  address: string | readonly string[],
  options: ConnectOptions,
): Promise<RemoteVolume> {
  return await connectWith(address, options, clientPorts);
}
