/*
 * Calls on a volume that no process has open. A read needs no election, and no right to write.
 *
 * When a server begins meanwhile, or a call needs a member, this process joins. A scan that has already returned items keeps its
 * point-in-time view.
 */
import { copyBytes } from "@holdfast/environment/internal";
import type { Dataset, Snapshot } from "@holdfast/datasets";
import { type DatasetScanOptions as ScanOptions, type Entry, ScanExpiredError } from "@holdfast/item-store";
import { NoRestError, type VolumeAtRest } from "@holdfast/member/internal";
import { nodeClock } from "@holdfast/platform-node";
import {
  beginScan,
  type Call,
  type CallOptions,
  ClientError,
  continueScan,
  DirectCaller,
  hostingOf,
  pagesIn,
  type ScanRequest,
  type ServedVolume,
  type ServedVolumeAtRest,
  type Source,
} from "@holdfast/remote";
import type { Access, VolumeCaller } from "./access.ts";
import type { MemberCaller } from "./member-caller.ts";
import { pagesAtRest } from "./scan-at-rest.ts";

/** Options of {@link CallerAtRest}. */
export interface CallerAtRestOptions {
  readonly volume: VolumeAtRest;
  /** Closes the device that `volume` reads from. */
  readonly close: () => Promise<void>;
  /** Becomes a member of the same volume. */
  readonly join: () => Promise<MemberCaller>;
}

/** Reads a volume without joining it, as long as it stays at rest. */
export class CallerAtRest implements VolumeCaller {
  readonly #options: CallerAtRestOptions;
  readonly #atRest: DirectCaller;
  #joined: Promise<MemberCaller> | undefined;

  /** All scans are registered with `#atRest`, even those that continue after this process has joined. */
  readonly #beginScan: typeof beginScan = {
    ...beginScan,
    run: (request, execution) =>
      execution.client.openScan(this.#pages(request, execution.signal), request, execution),
  };

  constructor(options: CallerAtRestOptions) {
    const { volume } = options;
    const resting: ServedVolumeAtRest = {
      dataset: (name) => volume.dataset(name),
      datasetInfos: (given) => volume.datasetInfos(given),
      space: (given) => volume.space(given),
      status: () => volume.status(),
      locks: async () => ({ locks: [], omittedCount: 0, cycles: [], recoveryMs: 0 }),
    };
    this.#options = options;
    // The cast is safe, because only calls marked `worksAtRest` reach this partial volume.
    this.#atRest = new DirectCaller(hostingOf(resting as ServedVolume), nodeClock);
  }

  get via(): Access["via"] {
    return this.#joined === undefined ? "volume at rest" : "own membership";
  }

  async call<Request, Reply>(
    call: Call<Request, Reply>,
    request: Request,
    options?: CallOptions,
  ): Promise<Reply> {
    // The cast is safe, because `#beginScan` has the same request and reply as `beginScan`.
    if (call.command === beginScan.command)
      return await this.#atRest.call(
        this.#beginScan as Call<unknown, unknown> as typeof call,
        request,
        options,
      );
    if (call.command === continueScan.command) return await this.#atRest.call(call, request, options);
    if (call.worksAtRest === true && this.#joined === undefined) {
      try {
        return await this.#atRest.call(call, request, options);
      } catch (error) {
        if (!(error instanceof NoRestError)) throw error;
      }
    }
    return await (await this.#join()).call(call, request, options);
  }

  async close(): Promise<void> {
    try {
      const member = await this.#joined?.catch(() => undefined);
      await member?.close();
    } finally {
      await this.#options.close();
    }
  }

  async *#pages(
    { source, range, isCount }: ScanRequest,
    signal: AbortSignal,
  ): AsyncGenerator<readonly Entry[], void, void> {
    let rest = range;
    try {
      if (this.#joined === undefined) {
        const scanPages = await this.#scannerAtRest(source);
        for await (const page of pagesIn((scan) => scanPages({ ...scan, signal }), range)) {
          const final = page.at(-1);
          rest = { ...rest, after: final && copyBytes(final.key), limit: rest.limit - page.length };
          yield page;
        }
        return;
      }
    } catch (cause) {
      if (isCount && cause instanceof ScanExpiredError) {
        await this.#join();
        throw new ClientError(
          "ERR_HOLDFAST_SCAN_INTERRUPTED",
          "the count must be repeated by a member",
          {},
          { cause },
        );
      }
      if (!(cause instanceof NoRestError)) throw cause;
    }
    // The scan can continue as a member: either it has returned nothing yet, or it reads a snapshot.
    const items = itemsOf(await (await this.#join()).volume.dataset(source.dataset.name), source);
    yield* pagesIn((scan) => items.pages({ ...scan, signal }), rest);
  }

  async #scannerAtRest(source: Source): Promise<(scan: ScanOptions) => AsyncIterable<readonly Entry[]>> {
    const { volume } = this.#options;
    const dataset = await volume.dataset(source.dataset.name);
    if (source.snapshot !== undefined) return (scan) => itemsOf(dataset, source).pages(scan);
    return (scan) =>
      pagesAtRest({
        pages: dataset.pages(scan),
        confirm: () => volume.readTrees(() => Promise.resolve()),
        spare: async () => (await this.#join()).spare(dataset),
      });
  }

  #join(): Promise<MemberCaller> {
    this.#joined ??= this.#options.join();
    return this.#joined;
  }
}

function itemsOf(dataset: Dataset, { snapshot }: Source): Dataset | Snapshot {
  return snapshot === undefined ? dataset : dataset.at(snapshot.name, { guid: snapshot.guid });
}
