/*
 * The addresses and routes of this host, as its kernel tells them. Nothing is sent.
 */
import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { codeOf } from "@holdfast/environment/internal";

/** An address of this host that other hosts might dial. */
export interface OwnAddress {
  readonly address: string;
  readonly family: "IPv4" | "IPv6";
  /** The interface, such as `eth0`. */
  readonly link: string;
  /** False for an IPv6 address that is temporary, deprecated or not usable yet. */
  readonly isLasting: boolean;
}

/** The network of this host. */
export interface HostNetwork {
  /** Without loopback and link-local addresses. The primary address of an interface comes first. */
  readonly addresses: readonly OwnAddress[];
  /** The interfaces of the best default routes of each family. Empty outside Linux. */
  readonly defaultLinks: Readonly<Record<OwnAddress["family"], readonly string[]>>;
}

const LINK_LOCAL = /^(?:169\.254\.|fe[89ab][\da-f]:)/i;

/** IFA_F_TEMPORARY, IFA_F_DADFAILED, IFA_F_DEPRECATED and IFA_F_TENTATIVE of linux/if_addr.h. */
const UNSTABLE_FLAGS = 0x01 | 0x08 | 0x20 | 0x40;

/** RTF_REJECT of linux/route.h. */
const REJECTING_ROUTE = 0x200;

/** A route does not depend on the port, but connecting needs one. */
const SOME_PORT = 9;

/** Reads the interfaces that are up, and the default routes. */
export async function readHostNetwork(): Promise<HostNetwork> {
  const [routes4, routes6, addresses6] = await Promise.all([
    tableOf("/proc/net/route"),
    tableOf("/proc/net/ipv6_route"),
    tableOf("/proc/net/if_inet6"),
  ]);
  const unstable = new Set(
    addresses6.filter((row) => (hexAt(row, 4) & UNSTABLE_FLAGS) !== 0).map(([digits]) => digits),
  );
  const addresses = Object.entries(networkInterfaces()).flatMap(([link, entries = []]) =>
    entries
      .filter(({ internal, address }) => !internal && !LINK_LOCAL.test(address))
      .map(({ address, family }) => {
        const isLasting = family === "IPv4" || !unstable.has(digitsOf(address));
        return { address, family, link, isLasting };
      }),
  );
  const defaults4 = routes4
    .filter((row) => hexAt(row, 7) === 0 && (hexAt(row, 3) & REJECTING_ROUTE) === 0)
    .map((row) => ({ link: row[0] ?? "", metric: Number(row[6]) }));
  const defaults6 = routes6
    .filter((row) => hexAt(row, 1) === 0 && (hexAt(row, 8) & REJECTING_ROUTE) === 0)
    .map((row) => ({ link: row[9] ?? "", metric: hexAt(row, 5) }));
  return { addresses, defaultLinks: { IPv4: bestLinks(defaults4), IPv6: bestLinks(defaults6) } };
}

/** The address from which this host would send to `host`. Undefined if that name is unknown, or no route leads there. */
export async function sourceTowards(host: string): Promise<string | undefined> {
  const [found] = await Promise.allSettled([lookup(host)]);
  if (found.status === "rejected") return undefined;
  const socket = createSocket(found.value.family === 6 ? "udp6" : "udp4");
  // Connecting a datagram socket only looks up the route.
  const source = await new Promise<string | undefined>((resolve) => {
    socket.once("error", () => resolve(undefined));
    socket.once("connect", () => resolve(socket.address().address));
    socket.connect(SOME_PORT, found.value.address);
  });
  socket.close();
  return source;
}

/** False if the kernel says that this host does not have that IP address. */
export async function hasAddress(ip: string): Promise<boolean> {
  // The list omits interfaces without a carrier, which keep their addresses, and a sandbox may refuse it. A socket decides those cases.
  const [list] = await Promise.allSettled([Promise.resolve().then(networkInterfaces)]);
  const listed = list.status === "fulfilled" ? Object.values(list.value).flat() : [];
  if (listed.some((entry) => entry?.address === ip)) return true;
  const socket = createSocket(isIPv6(ip) ? "udp6" : "udp4");
  // With `ip_nonlocal_bind`, any address can be bound, but a foreign one has no route to itself.
  const code = await new Promise<string | undefined>((resolve) => {
    socket.once("error", (error) => resolve(codeOf(error)));
    socket.once("connect", () => resolve(undefined));
    socket.bind({ address: ip, port: 0, exclusive: true }, () => socket.connect(SOME_PORT, ip));
  });
  socket.close();
  return code !== "EADDRNOTAVAIL" && code !== "ENETUNREACH";
}

/** The rows of a table in /proc. None if the system has no such table, or hides it. */
async function tableOf(path: string): Promise<readonly (readonly string[])[]> {
  const [read] = await Promise.allSettled([readFile(path, "utf8")]);
  return read.status === "rejected" ? [] : read.value.split("\n").map((line) => line.trim().split(/\s+/));
}

/** Parses a hexadecimal column. The result is NaN for a heading or an empty line. */
function hexAt(row: readonly string[], column: number): number {
  return Number(`0x${row[column]}`);
}

function bestLinks(routes: readonly { readonly link: string; readonly metric: number }[]): readonly string[] {
  const least = Math.min(...routes.map(({ metric }) => metric));
  return routes.filter(({ metric }) => metric === least).map(({ link }) => link);
}

/** An IPv6 address as /proc writes it: 32 digits. */
function digitsOf(address: string): string {
  const [head = "", tail = ""] = address.split("::").map((part) =>
    part
      .split(":")
      .map((group) => group.padStart(4, "0"))
      .join(""),
  );
  return head + tail.padStart(32 - head.length, "0");
}
