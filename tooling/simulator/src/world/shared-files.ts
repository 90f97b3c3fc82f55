/*
 * The page caches through which a server passes its feed to followers. Some hosts of a run share one kernel, others have their own.
 */
import type { SharedFile, SharedFileReader, SharedFiles } from "@holdfast/environment";
import type { RandomStream } from "./random-stream.ts";

/** The smallest feed has room for a few entries, so it wraps all the time and refuses long ones. */
const FEED_SIZES_BYTES = [4096, 32_768, 262_144];

/** The chances in a run that has such faults. */
const FAILED_WRITE_PROBABILITY = 0.003;
const TORN_READ_PROBABILITY = 0.2;

interface Content {
  bytes: Uint8Array;
}

/** The kernels of one run. */
export class SimulatedKernels {
  readonly feedBytes: number;
  readonly #random: RandomStream;
  readonly #count: (point: string) => void;
  readonly #sharingProbability: number;
  readonly #hasFaults: boolean;
  /** By kernel and name. */
  readonly #named: Map<string, Content> = new Map();
  #fileCount = 0;

  /** @param count - Told of each coverage point that is met. */
  constructor(random: RandomStream, count: (point: string) => void) {
    this.#random = random;
    this.#count = count;
    this.feedBytes = random.pick(FEED_SIZES_BYTES) ?? 0;
    this.#sharingProbability = random.pick([0, 0.7, 1, 1]) ?? 0;
    this.#hasFaults = random.chance(0.3);
  }

  /** The files as the processes of a host see them. */
  filesOf(host: string): SharedFiles {
    const kernel = this.#random.fork(host).chance(this.#sharingProbability) ? "shared" : host;
    return {
      create: (sizeBytes) => this.#create(kernel, sizeBytes),
      open: (name) => {
        const content = this.#named.get(`${kernel}/${name}`);
        this.#count(content === undefined ? "feed-of-other-kernel" : "feed-file-opened");
        return content && this.#readerOf(content);
      },
    };
  }

  #create(kernel: string, sizeBytes: number): SharedFile {
    this.#fileCount += 1;
    const [name, content] = [String(this.#fileCount), { bytes: new Uint8Array(sizeBytes) }];
    const hide = (): void => void this.#named.delete(`${kernel}/${name}`);
    this.#named.set(`${kernel}/${name}`, content);
    return {
      name,
      hide,
      write: (offsetBytes, bytes) => {
        if (offsetBytes + bytes.length === sizeBytes) this.#count("feed-wrapped");
        if (!this.#strikes(FAILED_WRITE_PROBABILITY)) return content.bytes.set(bytes, offsetBytes);
        content.bytes.set(bytes.subarray(0, this.#random.pick([0, 9, bytes.length >> 1])), offsetBytes);
        this.#count("feed-write-failed");
        throw new Error("no space is left for the file");
      },
      discard: () => {
        content.bytes = new Uint8Array(0);
        hide();
      },
    };
  }

  #readerOf(content: Content): SharedFileReader {
    return {
      read: (offsetBytes, into, lengthBytes) => {
        if (offsetBytes + lengthBytes > content.bytes.length) return false;
        into.set(content.bytes.subarray(offsetBytes, offsetBytes + lengthBytes));
        // As beside a write that has come only so far.
        if (this.#strikes(TORN_READ_PROBABILITY)) into.fill(0, this.#random.between(0, 80), lengthBytes);
        return true;
      },
      close: () => {},
    };
  }

  #strikes(probability: number): boolean {
    return this.#hasFaults && this.#random.chance(probability);
  }
}
