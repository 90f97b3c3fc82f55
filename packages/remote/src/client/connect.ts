import type { ClientPorts } from "../ports.ts";
import { type ConnectOptions, settingsOf } from "./connect-options.ts";
import { Connection } from "./connection.ts";
import { RemoteVolume } from "./remote-volume.ts";

/**
 * Connects to a volume through one of its members. When that member fails, the client continues at the next address.
 *
 * @param address - `tls://HOST:PORT`; several as an array, or with commas between them.
 * @throws {@link ClientError} `ERR_HOLDFAST_CLIENT_REFUSED`, `ERR_HOLDFAST_CLIENT_LIMIT`, `ERR_HOLDFAST_CLIENT_UNREACHABLE`.
 */
export async function connect(
  address: string | readonly string[],
  options: ConnectOptions,
  ports: ClientPorts,
): Promise<RemoteVolume> {
  const connection = new Connection(settingsOf(address, options, ports), ports);
  return new RemoteVolume(connection, (await connection.open()).fsid);
}
