import { TransportError } from "@holdfast/environment";

/** Where a process listens by default: any free port, this host only. */
export const DEFAULT_LISTEN_ADDRESS = "tcp://127.0.0.1:0";

/** Wildcard addresses. A process can listen on them, but others cannot dial them. */
const EVERYWHERE = /^(?:tcp|tls):\/\/(?:0\.0\.0\.0|\[[0:]+\]):/i;

/** A relative path has a different meaning in each process. */
const RELATIVE = /^unix:(?!\/)./i;

/**
 * Refuses an address that others could not dial. The address is written to the volume unchanged, for them to find.
 *
 * @throws TransportError `ERR_HOLDFAST_ADDRESS_INVALID`.
 */
export function checkListenAddress(address: string): void {
  if (RELATIVE.test(address))
    throw new TransportError(
      "ERR_HOLDFAST_ADDRESS_INVALID",
      `other members cannot connect to ${address}: write the whole path, unix:/run/holdfast/a.sock for example`,
      address,
    );
  if (!EVERYWHERE.test(address)) return;
  throw new TransportError(
    "ERR_HOLDFAST_ADDRESS_INVALID",
    `other members cannot connect to ${address}: write auto, or the address of this host that they reach, tls://192.0.2.7:7000 for example`,
    address,
  );
}
