/* An RBD image and its cluster, through the programs `rbd` and `ceph` of release 16 or later. They read their keys from files. */
import { type ProgramOptions, runProgram } from "@holdfast/host/internal";
import { advising, FenceSetupError } from "../fence-setup-error.ts";
import type { FenceSetting } from "../fence-kind.ts";

/** By default, both programs look for a monitor for five minutes. */
const CONNECT_SECONDS = 20;

/** `POOL/IMAGE` or `POOL/NAMESPACE/IMAGE`, which no program takes for an option or a snapshot. */
const SPEC = /^(?!-)[^/@\p{Cc}]+(?:\/[^/@\p{Cc}]+){1,2}$/u;

/** Each call rejects with a {@link FenceSetupError} if its program fails. */
export class RbdImage {
  readonly spec: string;
  readonly #common: readonly string[];

  /** @throws {@link FenceSetupError} */
  constructor({ argument, options }: FenceSetting) {
    if (!SPEC.test(argument))
      throw new FenceSetupError({
        problem: `"${argument}" is not the name of an RBD image`,
        remedy: "write ceph:POOL/IMAGE",
      });
    this.spec = argument;
    const given = ["conf", "id", "keyring"].filter((name) => options.has(name));
    this.#common = [
      ...given.map((name) => `--${name}=${options.get(name)}`),
      `--client_mount_timeout=${CONNECT_SECONDS}`,
    ];
  }

  /** The addresses, as `IP:PORT/NONCE`, of the clients that have the image open for writing and have lately shown that they live. */
  async watchers(signal: AbortSignal): Promise<readonly string[]> {
    const status: { readonly watchers: readonly { readonly address: string }[] } = JSON.parse(
      String(await this.#run(["rbd", "status", this.spec, "--format=json"], { signal })),
    );
    return [...new Set(status.watchers.map(({ address }) => address))];
  }

  async features(signal: AbortSignal): Promise<readonly string[]> {
    const info: { readonly features: readonly string[] } = JSON.parse(
      String(await this.#run(["rbd", "info", this.spec, "--format=json"], { signal })),
    );
    return info.features;
  }

  /** At least the first `enoughBytes` of the image, if it has so many. */
  beginning(enoughBytes: number, signal: AbortSignal): Promise<Buffer> {
    const words = ["export", this.spec, "-", "--no-progress", "--rbd_concurrent_management_ops=1"];
    return this.#run(["rbd", ...words], { signal, enoughBytes });
  }

  /** Sends a request about each object of the image to its primary OSD, as a new client, and waits for all answers. */
  async visitObjects(signal: AbortSignal): Promise<void> {
    // With --whole-object it could answer from the object map.
    const words = ["diff", this.spec, "--rbd_concurrent_management_ops=64"];
    await this.#run(["rbd", ...words], { signal, keepsOutput: false });
  }

  async addToBlocklist(address: string, seconds: number, signal: AbortSignal): Promise<void> {
    await this.#run(["ceph", "osd", "blocklist", "add", address, String(seconds)], { signal });
  }

  /** The blocklist of the newest OSD map: when each entry expires, in milliseconds since 1970, by address. */
  async blocklist(signal: AbortSignal): Promise<ReadonlyMap<string, number>> {
    const map: { readonly blocklist?: Readonly<Record<string, string>> } = JSON.parse(
      String(await this.#run(["ceph", "osd", "dump", "--format=json"], { signal })),
    );
    if (map.blocklist === undefined)
      throw new FenceSetupError({ problem: "the OSD map has no blocklist", remedy: "use Ceph 16 or later" });
    return new Map(Object.entries(map.blocklist).map(([address, until]) => [address, Date.parse(until)]));
  }

  async #run(
    [program, ...words]: readonly [string, ...string[]],
    options: Omit<ProgramOptions, "cannotStart">,
  ): Promise<Buffer> {
    const { code, output, errors } = await runProgram([program, ...this.#common, ...words], {
      ...options,
      cannotStart: advising("install ceph-common"),
    });
    if (code === 0) return output;
    throw new FenceSetupError({
      problem: `"${program} ${words.slice(0, 2).join(" ")}" failed: ${errors.split("\n").at(-1)}`,
      remedy:
        'check the name of the image, the options conf, id and keyring, and that the user has "profile rbd"',
    });
  }
}
