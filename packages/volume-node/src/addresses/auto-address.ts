/*
 * Turns `auto` and `auto:PORT` into a TLS address of this host.
 */
import { devicePath, isNbdUrl, mountOf, parseNbdUrl } from "@holdfast/block-device/internal";
import { blockOffset, TransportError, unlessAborted } from "@holdfast/environment/internal";
import { currentHost } from "@holdfast/host";
import { formatHostAddress, nodeClock, parseAddress } from "@holdfast/platform-node/internal";
import { readNewestRecord } from "@holdfast/quorum/internal";
import { layoutFor, quorumRegionOf } from "@holdfast/volume/internal";
import type { OpenedVolume } from "../opened-volume.ts";
import { chooseAddress, type RouteSources } from "./choose-address.ts";
import { type HostNetwork, type OwnAddress, readHostNetwork, sourceTowards } from "./host-network.ts";

const AUTO = /^auto(?::(\d{1,5}))?$/;

const PORT_MAX = 65_535;

/**
 * The address at which to listen. An address other than `auto` is returned unchanged.
 *
 * @param signal - Ends the wait for the device and for name lookups. The choice is then made without them.
 * @throws {@link TransportError} `ERR_HOLDFAST_LISTEN` when this host has no such address, or several equal ones;
 * `ERR_HOLDFAST_ADDRESS_INVALID` for a text that is no address.
 */
export async function resolveListenAddress(
  listen: string,
  volume: OpenedVolume,
  signal: AbortSignal,
): Promise<string> {
  if (parseAddress(listen) !== undefined) return listen;
  const port = autoPortOf(listen);
  const own = await chooseOwnAddress(listen, { volume, signal, network: await readHostNetwork() });
  return formatHostAddress({ type: "tls", host: own.address, port });
}

/** The settings of a member that listens at `listen`. See {@link resolveListenAddress}. */
export async function listenSettings(
  listen: string,
  volume: OpenedVolume,
  signal: AbortSignal,
): Promise<{ readonly listen: string; readonly isListenAuto: boolean }> {
  return { listen: await resolveListenAddress(listen, volume, signal), isListenAuto: AUTO.test(listen) };
}

/** Chooses among the addresses of `network`, for `auto[:PORT]`. See {@link resolveListenAddress}. */
export async function chooseOwnAddress(
  listen: string,
  {
    volume,
    signal,
    network,
  }: { readonly volume: OpenedVolume; readonly signal: AbortSignal; readonly network: HostNetwork },
): Promise<OwnAddress> {
  const port = autoPortOf(listen);
  const sources = await unlessAborted(routeSources(volume), signal, () => signal.reason).catch(
    (error: unknown) => {
      if (!signal.aborted) throw error;
      return {};
    },
  );
  const choice = chooseAddress(network, sources);
  const addressOf = (own: OwnAddress): string => formatHostAddress({ type: "tls", host: own.address, port });
  if (choice.type === "chosen") {
    const { own, reason } = choice;
    const address = addressOf(own);
    volume.log.info({ event: "address.chosen", address, link: own.link, reason }, "chose an address");
    return own;
  }
  const candidates = choice.candidates.map((own) => `${addressOf(own)} (${own.link})`).join(", ");
  const why =
    candidates === ""
      ? "this host has only loopback, link-local or temporary addresses; bring its network up first"
      : `no route shows which address the other hosts reach; write one of these in its place: ${candidates}`;
  throw new TransportError("ERR_HOLDFAST_LISTEN", `cannot listen at ${listen}: ${why}`, listen);
}

/**
 * Parses the port of `auto[:PORT]`; 0 means any free port. It throws its own error, because the transport's message would not mention
 * `auto`.
 */
function autoPortOf(listen: string): number {
  const match = AUTO.exec(listen);
  const port = Number(match?.[1] ?? 0);
  if (match !== null && port <= PORT_MAX) return port;
  const form = listen.startsWith("unix:")
    ? `a path of 1 to ${currentHost().sockets.pathBytesMax} bytes`
    : `auto, auto:PORT, tls://HOST:PORT, tcp://HOST:PORT or unix:/PATH, with a port of up to ${PORT_MAX}`;
  throw new TransportError(
    "ERR_HOLDFAST_ADDRESS_INVALID",
    `cannot listen at ${listen}: write ${form}`,
    listen,
  );
}

async function routeSources(volume: OpenedVolume): Promise<RouteSources> {
  const [towardsServer, towardsStorage] = await Promise.all(
    [serverHost(volume), storageHost(volume.url)].map(async (finding) => {
      const host = await finding;
      return host === undefined ? undefined : await sourceTowards(host);
    }),
  );
  return { towardsServer, towardsStorage };
}

/** The host of the present server, or of the last one if it did not resign. */
async function serverHost({ device, superBlock }: OpenedVolume): Promise<string | undefined> {
  const layout = layoutFor(blockOffset(superBlock.blockCount), superBlock.termsMax);
  const record = await readNewestRecord(quorumRegionOf(superBlock, layout), { device, clock: nodeClock });
  const address = parseAddress(record?.address ?? "");
  return address?.type === "tls" ? address.host : undefined;
}

/** The host of an NBD export, or the server of a network file system. */
async function storageHost(url: string): Promise<string | undefined> {
  if (isNbdUrl(url)) {
    const { place } = parseNbdUrl(url);
    return place.type === "tcp" ? place.host : undefined;
  }
  const path = devicePath(url);
  const mount = path === undefined ? undefined : await mountOf(path);
  return mount?.options.find((option) => option.startsWith("addr="))?.slice("addr=".length);
}
