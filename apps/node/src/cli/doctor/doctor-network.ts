/*
 * A doctor listens and dials as a member would. The test is a small and a large TLS handshake with the volume's key; nothing else is sent.
 * The large one tests only the way out. The other host's doctor tests the way back.
 */
import { TransportError } from "@holdfast/environment";
import {
  createNodeTransport,
  isLoopback,
  parseAddress,
  type NodeListener,
  type NodeTransport,
  tryHandshake,
} from "@holdfast/platform-node/internal";
import { type OpenedVolume, resolveListenAddress } from "@holdfast/volume-node";
import { Dial, type Place } from "./card.ts";
import { problem, type Verdict } from "./finding.ts";
import type { Peer } from "./peer.ts";

/** Two attempts, so that one pause of a busy host is not taken for a firewall. The transport limits each. */
const ATTEMPTS_COUNT = 2;

/** More than a jumbo frame of 9,000 bytes holds, and less than one TLS record. */
const PADDING_BYTES = 12_000;

/** The connections of one doctor. */
export class DoctorNetwork {
  /** Where others can dial this host. Empty until {@link listen} has succeeded. */
  own: Pick<Place, "address" | "isHostOnly"> = { address: "", isHostOnly: false };
  readonly #volume: OpenedVolume;
  readonly #signal: AbortSignal;
  readonly #transport: NodeTransport;
  #listener: NodeListener | undefined;

  constructor(volume: OpenedVolume, signal: AbortSignal) {
    this.#volume = volume;
    this.#signal = signal;
    this.#transport = createNodeTransport({ key: volume.superBlock.key });
  }

  /**
   * Opens the port. A failure to listen is returned as a verdict instead of thrown, so that the other hosts do not wait in vain.
   *
   * @throws {@link TransportError} for an address that is malformed or insecure.
   */
  async listen(listen: string): Promise<Verdict | undefined> {
    try {
      this.#listener = await this.#transport.listen(
        await resolveListenAddress(listen, this.#volume, this.#signal),
        (stream) => stream.destroy(),
      );
      this.own = { address: this.#listener.address, isHostOnly: this.#listener.isHostOnly === true };
      return undefined;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (error.code === "ERR_HOLDFAST_LISTEN")
        return problem(error.message, "give --listen another address");
      if (error.code !== "ERR_HOLDFAST_ADDRESS_IN_USE") throw error;
      const { address } = error.facts;
      // If the process on this port has the volume's key, it is a member, and can answer the other hosts' dials instead of the doctor.
      const isMember =
        address.startsWith("tls:") && (await this.#attempt(address, 0)).outcome === Dial.reached;
      if (!isMember) return problem(error.message, "stop the program that has this port, or choose another");
      this.own = { address, isHostOnly: isLoopbackAddress(address) };
      return undefined;
    }
  }

  /** Dials another doctor, unless it has no address for other hosts. */
  async dial({ address, isHostOnly }: Place): Promise<Peer["dial"]> {
    if (address === "" || isHostOnly) return { outcome: Dial.untried };
    const small = await this.#reach(address, 0);
    if (small.outcome !== Dial.reached) return small;
    const large = await this.#reach(address, PADDING_BYTES);
    if (large.outcome === Dial.reached) return large;
    // The size is the cause only if the other side is still there.
    const again = await this.#reach(address, 0);
    return again.outcome === Dial.reached ? { outcome: Dial.onlySmall } : again;
  }

  async close(): Promise<void> {
    await this.#listener?.close();
  }

  async #reach(address: string, paddingBytes: number): Promise<Peer["dial"]> {
    for (let attempt = 1; ; attempt += 1) {
      const result = await this.#attempt(address, paddingBytes);
      if (result.outcome === Dial.reached || attempt === ATTEMPTS_COUNT) return result;
    }
  }

  async #attempt(address: string, paddingBytes: number): Promise<Peer["dial"]> {
    try {
      await tryHandshake(address, { key: this.#volume.superBlock.key, paddingBytes, signal: this.#signal });
      return { outcome: Dial.reached };
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      return { outcome: Dial.failed, reason: error.message.replace(`cannot dial ${address}: `, "") };
    }
  }
}

function isLoopbackAddress(address: string): boolean {
  const parsed = parseAddress(address);
  return parsed?.type === "tls" && isLoopback(parsed.host);
}
