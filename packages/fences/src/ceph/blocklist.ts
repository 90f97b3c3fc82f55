/*
 * `ceph:POOL/IMAGE`: puts the Ceph client of a dead member on the cluster's blocklist.
 *
 *   1. The tag lists the clients, by address and nonce, of which one carries the member's writes. A later client at the same IP address has
 *      another nonce, and is not affected.
 *   2. A member writes through no other client. If its bridge is restarted, its membership ends before the next write.
 *   3. A client that still watches the image is not cut off. Its host lives, and could never use the image again through it.
 *   4. The monitors hold the blocklist, but each OSD obeys the map that it has. An OSD answers a request only with a map as new as the
 *      sender's. So when a new client has had an answer about each object, no write of the old one is accepted any more. Writes that were
 *      accepted before come before all later writes to their object.
 */
import { parseNbdUrl, isNbdUrl, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import {
  BLOCK_BYTES,
  blockOffset,
  DeviceError,
  type FenceTarget,
  fencedError,
  sleep,
} from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { FENCE_TAG_BYTES_MAX, SUPER_BLOCK } from "@holdfast/volume/internal";
import { FenceSetupError } from "../fence-setup-error.ts";
import { type FenceFinding, type FenceKind, SparedSignal, type OpenedFence } from "../fence-kind.ts";
import { addressesOfBridge, clientsAt } from "./bridge-clients.ts";
import { kernelClientOf } from "./kernel-client.ts";
import { RbdImage } from "./rbd-image.ts";

const YEAR_SECONDS = 365 * 86_400;

/** A paused machine may resume at any time, and Ceph has no entry without an end. */
const ENTRY_SECONDS = 10 * YEAR_SECONDS;

/** `IP:PORT/NONCE`. With nonce 0, an entry would cut off every client at that address. */
const CLIENT = /^(?:[\d.]+|\[[\da-f:.]+\]):\d+\/[1-9]\d*$/;

const LOOK_AGAIN_MS = 1000;

/** After an outage, a client renews its watch within five seconds. */
const RENEWAL_LOOKS = 8;

/** The watches of bridges that were killed have expired by then. */
const EXPIRY_LOOKS = 40;

const ONE_BRIDGE = "give each host one bridge, and each bridge its own IP address";

/** The fence. */
export const BLOCKLIST: FenceKind = {
  optionNames: ["conf", "id", "keyring"],
  // A cut sends a request for each 4 MiB of the image.
  timeoutMs: 600_000,
  // By default, the watch of a silent client expires after 30 s.
  graceMs: 30_000,
  open: (setting, { device }) => Promise.resolve(new Blocklist(new RbdImage(setting), device)),
};

/** The fence on one device. */
export class Blocklist implements OpenedFence {
  /** By rule 3, it harms no process that lives. */
  readonly scope = "process";
  readonly #image: RbdImage;
  readonly #device: OpenedBlockDevice;
  readonly #sysfs: string;

  constructor(image: RbdImage, device: OpenedBlockDevice, sysfs = "/sys") {
    this.#sysfs = sysfs;
    this.#image = image;
    this.#device = device;
  }

  async enrol(signal: AbortSignal): Promise<string> {
    await this.#checkImage(signal);
    for (let looks = 1; ; looks += 1) {
      const clients = await this.#ownClients(signal);
      const tag = clients.join(",");
      if (tag !== "" && `ceph:${tag}`.length <= FENCE_TAG_BYTES_MAX) return tag;
      if (tag === "") await this.#checkKernelClient(signal);
      if (tag === "" && looks >= RENEWAL_LOOKS) throw this.#notWatching();
      if (looks >= EXPIRY_LOOKS)
        throw new FenceSetupError({
          problem: `${clients.length} Ceph clients have the IP address of the bridge`,
          remedy: ONE_BRIDGE,
        });
      await sleep(nodeClock, LOOK_AGAIN_MS, signal);
    }
  }

  readonly checkTag = async (tag: string, signal: AbortSignal): Promise<"holds" | "unknown" | Error> => {
    const [recorded, clients] = [tag.split(","), await this.#ownClients(signal)];
    const facts = { device: this.#device.url, offsetBytes: 0n, lengthBytes: 0 };
    if (clients.some((client) => !recorded.includes(client))) {
      const message = `${facts.device} may lead through a new Ceph client, which the fence of this member would miss: open the volume again`;
      return new DeviceError("ERR_HOLDFAST_DEVICE_WRITE", message, facts);
    }
    if (clients.length > 0) return "holds";
    const blocklist = await this.#image.blocklist(signal);
    if (recorded.every((client) => blocklist.has(client)))
      return fencedError(facts, `its Ceph client ${tag} is on the blocklist: restart the bridge`);
    await sleep(nodeClock, LOOK_AGAIN_MS, signal);
    return "unknown";
  };

  async cut(tag: string, { isTagInUse }: FenceTarget, signal: AbortSignal): Promise<string> {
    const clients = tag.split(",");
    if (!clients.every((client) => CLIENT.test(client)))
      throw new Error(`"${tag}" is not the address of a Ceph client`);
    const watchers = isTagInUse === true ? clients : await this.#image.watchers(signal);
    const living = clients.find((client) => watchers.includes(client));
    if (living !== undefined)
      throw new SparedSignal(
        `its Ceph client ${living} still lives; the blocks come back after that bridge has ended, or the image is unmapped there`,
      );
    for (const client of clients) await this.#image.addToBlocklist(client, ENTRY_SECONDS, signal);
    const blocklist = await this.#image.blocklist(signal);
    const leastMs = nodeClock.wallMs() + 1000 * (ENTRY_SECONDS - YEAR_SECONDS);
    const missing = clients.find((client) => !((blocklist.get(client) ?? 0) > leastMs));
    if (missing !== undefined) throw new Error(`the OSD map has no permanent entry for ${missing}`);
    await this.#image.visitObjects(signal);
    return `${tag} is on the blocklist`;
  }

  async examine(signal: AbortSignal): Promise<readonly FenceFinding[]> {
    const { spec } = this.#image;
    await this.#checkImage(signal);
    const clients = await this.#ownClients(signal);
    if (clients.length === 0) throw this.#notWatching();
    const { size } = await this.#image.blocklist(signal);
    const text = `this host writes to ${spec} as ${clients.join(" or ")}; the blocklist has ${size} entries, and the right to add one was not tried`;
    const findings: FenceFinding[] = [{ text }];
    if (clients.length > 1)
      findings.push({
        text: "several Ceph clients have the IP address of the bridge, and a member is fenced only when all of them have ended",
        remedy: ONE_BRIDGE,
      });
    if ((await this.#image.features(signal)).includes("exclusive-lock"))
      findings.push({
        text: `${spec} has an exclusive lock, which changes hands with the writes of each host`,
        remedy: `create images with --image-shared, or run "rbd feature disable" for fast-diff, object-map and exclusive-lock`,
      });
    return findings;
  }

  /** The watchers of which one carries the writes of this process. Empty while that one has no watch. */
  async #ownClients(signal: AbortSignal): Promise<readonly string[]> {
    const { url } = this.#device;
    const watchers = (await this.#image.watchers(signal)).filter((client) => CLIENT.test(client));
    if (isNbdUrl(url)) return clientsAt(await addressesOfBridge(parseNbdUrl(url).place), watchers);
    const own = await this.#kernelClient();
    return watchers.filter((client) => client === own);
  }

  #kernelClient(): Promise<string> {
    const number = this.#device.identity.slice("disk:".length);
    return kernelClientOf({ number, spec: this.#image.spec }, this.#sysfs);
  }

  /** Linux fails the requests of a client on the blocklist with a plain EIO. */
  async #checkKernelClient(signal: AbortSignal): Promise<void> {
    const { url } = this.#device;
    if (isNbdUrl(url)) return;
    const own = await this.#kernelClient();
    if (!(await this.#image.blocklist(signal)).has(own)) return;
    throw fencedError(
      { device: url, offsetBytes: 0n, lengthBytes: 0 },
      `its Ceph client ${own} is on the blocklist: end the processes that use it, then unmap and map the image`,
    );
  }

  /** The clients of another image, or of another cluster, say nothing about this volume. The kernel names its image itself. */
  async #checkImage(signal: AbortSignal): Promise<void> {
    const { url, identity } = this.#device;
    if (identity.startsWith("disk:")) return;
    if (!isNbdUrl(url))
      throw new FenceSetupError({
        problem: `${url} is neither a mapped RBD image nor an NBD bridge`,
        remedy: 'open the device of "rbd map" or the nbd:// URL of a bridge, or choose another fence',
      });
    const start = Number(blockOffset(SUPER_BLOCK));
    const readDevice = async (): Promise<Buffer> => {
      const block = Buffer.alloc(BLOCK_BYTES);
      await this.#device.read(BigInt(start), block);
      return block;
    };
    // The device comes first: an outage or a fence is then reported as that of the device.
    const before = await readDevice();
    const found = (await this.#image.beginning(start + BLOCK_BYTES, signal)).subarray(
      start,
      start + BLOCK_BYTES,
    );
    // An upgrade or a renewal may rewrite the block meanwhile.
    if (found.equals(before) || found.equals(await readDevice())) return;
    throw new FenceSetupError({
      problem: `the image ${this.#image.spec} does not hold the volume of ${url}`,
      remedy: "name the image that the bridge serves",
    });
  }

  #notWatching(): FenceSetupError {
    return new FenceSetupError({
      problem: `"rbd status ${this.#image.spec}" does not list the Ceph client behind ${this.#device.url}`,
      remedy:
        "if this host was fenced, restart the bridge or map the image again; a bridge must reach Ceph from its own IP address, without NAT",
    });
  }
}
