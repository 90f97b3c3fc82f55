/*
 * The origin of the simulated cache. It is slow, may fail, hang and change, and remembers each byte that it sent.
 */
import { createHash } from "node:crypto";
import { type Origin, OriginError, sleep } from "@holdfast/environment";
import type { ObjectMember } from "../scenario/cluster.ts";
import type { RandomStream } from "../world/random-stream.ts";
import { type ByteRange, type Content, generateBytes } from "./content.ts";
import type { ObjectStage } from "./store-access.ts";

/** One version of an object at the origin. */
export interface Edition extends Content {
  readonly name: string;
  readonly version: string;
  readonly hasRanges: boolean;
  readonly sha256: string | undefined;
  /** True: its bytes contradict its digest. */
  readonly isForged: boolean;
  /** The chunks that were sent, each with the number of the process that got it. */
  readonly sent: (ByteRange & { readonly process: number })[];
}

/** Behind the tags of all puts. */
const FIRST_TAG = 1_000_000;
const CHUNK_BYTES_MAX = 100_000;
const DELAY_MS_MAX = 25;
const FAILURE_PROBABILITY = 0.05;
const HANG_PROBABILITY = 0.005;
const RETRY_AFTER_MS_MAX = 300;

/** Longer than any run: only the caller can end such a wait. */
const HANG_MS = 3_600_000;

/** One origin for all processes. */
export class SimulatedOrigin {
  /** While true, calls fail or hang now and then. */
  isFailing = false;
  readonly editions: Edition[] = [];
  readonly #stage: ObjectStage;
  readonly #random: RandomStream;

  constructor(stage: ObjectStage) {
    this.#stage = stage;
    this.#random = stage.world.random("origin");
  }

  /** Gives a name a new version. */
  publish(
    name: string,
    size: number,
    { hasRanges = true, isForged = false }: Partial<Pick<Edition, "hasRanges" | "isForged">> = {},
  ): Edition {
    const content = { tag: FIRST_TAG + this.editions.length, size };
    const sha256 =
      isForged || this.#random.chance(0.3)
        ? createHash("sha256")
            .update(isForged ? name : generateBytes(content))
            .digest("hex")
        : undefined;
    const edition = { ...content, name, version: `"${content.tag}"`, hasRanges, sha256, isForged, sent: [] };
    this.editions.push(edition);
    return edition;
  }

  /** The present version of a name. */
  newest(name: string): Edition | undefined {
    return this.editions.findLast((edition) => edition.name === name);
  }

  /** The origin as one process reaches it. */
  portOf(member: ObjectMember): Origin {
    return {
      address: "sim://origin/",
      describe: async (name, signal) => {
        await this.#travel(member, signal);
        const { size, version, hasRanges, sha256 } = this.#find(name);
        await this.#travel(member, signal);
        return { size, version, hasRanges, sha256 };
      },
      read: (name, version, start, end, signal) => this.#read(member, { name, version, start, end }, signal),
    };
  }

  async *#read(
    member: ObjectMember,
    wanted: ByteRange & Pick<Edition, "name" | "version">,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    const { process } = member;
    const { world, counters } = this.#stage;
    world.note(process.name, () => `fetches ${JSON.stringify(wanted)}`);
    await this.#travel(member, signal);
    const edition = this.#find(wanted.name);
    if (edition.version !== wanted.version)
      throw new OriginError("ERR_HOLDFAST_ORIGIN_CHANGED", `${wanted.name} has another version`);
    let isSending = true;
    process.onState((state) => {
      if (isSending) counters.add(`fetcher-${state}`);
    });
    try {
      for (let { start } = wanted; start < wanted.end;) {
        await this.#travel(member, signal);
        const end = Math.min(wanted.end, start + this.#random.between(1, CHUNK_BYTES_MAX));
        edition.sent.push({ start, end, process: process.number });
        yield generateBytes(edition, start, end);
        start = end;
      }
    } finally {
      isSending = false;
    }
  }

  #find(name: string): Edition {
    const edition = this.newest(name);
    if (edition === undefined) throw new OriginError("ERR_HOLDFAST_ORIGIN_NOT_FOUND", `there is no ${name}`);
    return edition;
  }

  async #travel({ clock }: ObjectMember, signal: AbortSignal): Promise<void> {
    const random = this.#random;
    const isHanging = this.isFailing && random.chance(HANG_PROBABILITY);
    if (isHanging) this.#stage.counters.add("origin-hung");
    await sleep(clock, isHanging ? HANG_MS : random.range(0, DELAY_MS_MAX), signal);
    if (!this.isFailing || !random.chance(FAILURE_PROBABILITY)) return;
    this.#stage.counters.add("origin-failed");
    const facts = random.chance(0.3) ? { retryAfterMs: random.between(0, RETRY_AFTER_MS_MAX) } : {};
    throw new OriginError("ERR_HOLDFAST_ORIGIN_UNAVAILABLE", "the origin is overloaded", facts);
  }
}

/** How often the byte of an edition that was sent most often was sent. */
export function fetchCountOf({ sent }: Edition): number {
  return Math.max(
    0,
    ...sent.map(({ start }) => sent.filter((other) => other.start <= start && start < other.end).length),
  );
}
