/* A watch of a database. After a rejoin, it continues from its position. It keeps the process alive until it ends. */
import { type Cancel, invariant, onAbort, withoutSecrets } from "@holdfast/environment/internal";
import {
  type DatasetPort,
  PagedWatcher,
  watchDataset,
  type Watcher,
  type WatchOptions,
  type WatchPage,
  type WatchSource,
  type WatchWish,
} from "@holdfast/item-store/internal";
import { ReadOnlyError } from "@holdfast/member";
import { VolumeError } from "@holdfast/volume";
import {
  hasEarlierFormat,
  type Lasting,
  type Membership,
  type VolumePort,
  type Work,
} from "@holdfast/volume-node";
import { change } from "../calls/remedies.ts";
import { replacePredecessor, type ReplacingOptions } from "../handle/replacing.ts";
import type { SharedVolume } from "../opening/shared-volume.ts";
import type { DatasetParts } from "../transactions/transaction-types.ts";

/** Begins a watch. It ends without an error when its handle closes, or a successor replaces it. */
export function lastingWatch(
  { scope, dataset, identity, recorded }: DatasetParts,
  { replaces, ...options }: WatchOptions & ReplacingOptions,
): Watcher {
  scope.shared.needMembership();
  const source = new Source(scope.shared, { dataset, recorded });
  const stop = (): void => watcher.close();
  const cancels: Cancel[] = [scope.addWatch(stop)];
  const end = (): void => {
    for (const cancel of cancels) cancel();
    source.stop();
  };
  const begin = async (wish: WatchWish): Promise<WatchSource> => {
    cancels.push(onAbort(wish.signal, end));
    // An earlier watch with the same `replaces` name is stopped only now, after the options were validated, so that an
    // invalid call leaves it running.
    cancels.push(replacePredecessor(scope, { role: ["watch", identity.name], name: replaces, stop }));
    const start = await scope.wait(wish.signal, (signal) => source.begin(wish, signal));
    return { start, next: () => source.next(), passed: () => source.passed, stop: end };
  };
  const watcher = new PagedWatcher(options, begin, end);
  // A watch that fails to begin is cleaned up here. The program gets the error from its `for await` loop and from
  // `ready`.
  watcher.ready.catch(end);
  return watcher;
}

class Source {
  readonly #shared: SharedVolume;
  readonly #dataset: Lasting<DatasetPort>;
  readonly #recorded: DatasetParts["recorded"];
  readonly #ending: AbortController = new AbortController();
  #pages: AsyncGenerator<WatchPage, void, void> | undefined;
  /** The watcher under the present membership. */
  #watcher: PagedWatcher | undefined;
  /** The position at which `#watcher` began. */
  #position = "";
  #release: Cancel | undefined;

  constructor(shared: SharedVolume, { dataset, recorded }: Pick<DatasetParts, "dataset" | "recorded">) {
    this.#shared = shared;
    this.#recorded = recorded;
    this.#dataset = dataset;
  }

  get passed(): string {
    return this.#watcher?.passed ?? this.#position;
  }

  async begin({ prefix, from }: WatchWish, signal: AbortSignal): Promise<string> {
    const start: Work<DatasetPort, Promise<string>> = async (dataset, { volume }) => {
      if (volume.isReadOnly) throw await refusalAtRest(volume, this.#shared.found.url);
      const first = watchDataset(dataset, { prefix, from, signal });
      return await first.ready.finally(() => first.close());
    };
    this.#position = await change(this.#dataset, start, {
      kind: "preparing",
      growth: this.#shared.growth,
      signal,
    });
    if (this.#ending.signal.aborted) return this.#position;
    this.#release = this.#dataset.hold();
    this.#pages = this.#pagesFrom(prefix);
    return this.#position;
  }

  /**
   * Yields the pages of changes for a watch. After a disk failure it waits and continues, because the program would not
   * begin the watch again.
   */
  async *#pagesFrom(prefix: Uint8Array): AsyncGenerator<WatchPage, void, void> {
    const { signal } = this.#ending;
    for (;;) {
      try {
        return yield* this.#dataset.resume(
          (dataset, membership) => this.#pagesOf(dataset, prefix, membership),
          signal,
        );
      } catch (error) {
        await this.#shared.lasting.outlast(error, signal);
      }
    }
  }

  #pagesOf(
    dataset: DatasetPort,
    prefix: Uint8Array,
    { renewal }: Membership,
  ): AsyncGenerator<WatchPage, void, void> {
    this.#position = this.#watcher?.position ?? this.#position;
    const signal = AbortSignal.any([this.#ending.signal, renewal]);
    const watcher = watchDataset(dataset, { prefix, from: this.#position, signal });
    this.#watcher = watcher;
    return watcher.steps("own");
  }

  async next(): Promise<WatchPage> {
    const step = await this.#pages?.next();
    invariant(step?.done === false, "a watch ends only with an error");
    if (this.#recorded?.codec.record.isUnsettled === true && step.value.events.length > 0) {
      const { signal } = this.#ending;
      await this.#dataset.repeat(async (dataset) => await dataset.settled(signal), signal);
    }
    return step.value;
  }

  stop(): void {
    this.#ending.abort();
    this.#release?.();
    this.#release = undefined;
  }
}

/**
 * The error for a watch on a volume that this process could not join. If a writer has opened the volume since, `statfs`
 * throws instead, which triggers a join.
 */
async function refusalAtRest(volume: VolumePort, url: string): Promise<Error> {
  await volume.member.statfs();
  if (!(await hasEarlierFormat(url))) return new ReadOnlyError();
  const location = withoutSecrets(url);
  const message = `${location} has the format of an earlier release, and a watch would upgrade it: open it once without readOnly`;
  return new VolumeError("ERR_HOLDFAST_FORMAT_VERSION", message, location);
}
