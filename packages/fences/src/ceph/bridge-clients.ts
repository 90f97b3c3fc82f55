/*
 * The Ceph client of an NBD server that bridges to an image.
 *
 * A bridge does not tell its client's address. But it watches the image from an IP address of its host, so it is one of the watchers
 * there. The others are second bridges, or former ones whose watch has not expired yet.
 */
import { lookup } from "node:dns/promises";
import { networkInterfaces } from "node:os";
import type { NbdAddress } from "@holdfast/block-device/internal";

/** The IP addresses that the host of a bridge is known to have. */
export async function addressesOfBridge(place: NbdAddress["place"]): Promise<readonly string[]> {
  const own = Object.values(networkInterfaces()).flatMap((entries = []) =>
    entries.map(({ address }) => address),
  );
  if (place.type === "unix") return own;
  const named = (await lookup(place.host, { all: true })).map(({ address }) => address);
  return named.some((address) => own.includes(address) || address.startsWith("127.")) ? own : named;
}

/** The clients, as `IP:PORT/NONCE`, that have one of these IP addresses, sorted. */
export function clientsAt(addresses: readonly string[], clients: readonly string[]): readonly string[] {
  return clients
    .filter((client) => addresses.includes(client.replaceAll(/^\[|\]?:\d+\/\d+$/g, "")))
    .toSorted();
}
