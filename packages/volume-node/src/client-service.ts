import { HEAP_LIMIT_BYTES } from "@holdfast/memory-budget";
import { createNodeTransport, nodePorts } from "@holdfast/platform-node";
import {
  type ClientService,
  serveClients,
  type ServeClientsOptions,
  type ServedVolume,
  type ServingMember,
} from "@holdfast/remote";

/** Serves clients without the disk over the TLS of Node.js. */
export function startClientService(
  host: { readonly volume: ServedVolume; readonly member: ServingMember },
  options: ServeClientsOptions,
): Promise<ClientService> {
  return serveClients(host, options, {
    ...nodePorts,
    heapBytes: HEAP_LIMIT_BYTES,
    transportOf: (findKey, log) => createNodeTransport({ findKey, log, pollMaxUs: 0 }),
  });
}
