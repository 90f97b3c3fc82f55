/* The calls of `Access`, and those that only commands make, over any caller. */
import {
  bigintIn,
  checkText,
  objectWith,
  signalOf,
  type SignalOptions,
  U64_MAX,
} from "@holdfast/environment/internal";
import { type Change, DatasetError, type Entry, scanOptionsOf } from "@holdfast/item-store/internal";
import { changesOf, stepsOf } from "@holdfast/datasets/internal";
import type { LockList } from "@holdfast/lock-protocol";
import { fenceOptionsOf, type TuneChange, tuneRequestOf } from "@holdfast/member/internal";
import type { CallChecks } from "@holdfast/mistakes";
import { nodeClock } from "@holdfast/platform-node";
import {
  AskedScans,
  type Call,
  type CallOptions,
  createDataset,
  type DatasetName,
  describeDatasets,
  destroyDataset,
  fenceMember,
  firstRange,
  getValue,
  listLocks,
  NAME_LENGTH_MAX,
  ownChanges,
  ownKey,
  readStatus,
  renameDataset,
  type ScanOrder,
  scanThrough,
  type SentChange,
  type Source,
  tuneVolume,
  writableName,
  writeItems,
} from "@holdfast/remote";
import type { FenceReply, StatusReply } from "@holdfast/volume";
import type { Access, AccessFence, AccessScan, VolumeCaller } from "./access.ts";

/** Accesses a volume through a caller. Each call looks up its dataset by name. */
export class CommandAccess<Via = VolumeCaller["via"]> implements Omit<Access, "via">, VolumeCaller<Via> {
  readonly #caller: VolumeCaller<Via>;
  readonly #checks: CallChecks | undefined;
  readonly #scans: AskedScans = new AskedScans(nodeClock);

  /** @param checks - Given for a program. Commands check their arguments themselves. */
  constructor(caller: VolumeCaller<Via>, checks?: CallChecks) {
    this.#checks = checks;
    this.#caller = caller;
  }

  get via(): Via {
    return this.#caller.via;
  }

  call<Request, Reply>(call: Call<Request, Reply>, request: Request, options?: CallOptions): Promise<Reply> {
    return this.#caller.call(call, request, options);
  }

  async get(
    dataset: string,
    key: Uint8Array | string,
    options?: SignalOptions,
  ): Promise<Uint8Array | undefined> {
    const signal = signalOf(options);
    return (await this.call(getValue, { source: sourceNamed(dataset), key: ownKey(key) }, { signal })).value;
  }

  async batch(dataset: string, changes: readonly Change[], options?: SignalOptions): Promise<void> {
    this.#checks?.given("batch", changes);
    const signal = signalOf(options);
    checkDataset(dataset);
    await this.write(dataset, ownChanges(changesOf(changes)), signal);
  }

  /** Writes a batch of validated changes. The caller must not modify them until the call has settled. */
  async write(dataset: string, changes: readonly SentChange[], signal?: AbortSignal): Promise<void> {
    await this.call(writeItems, { writes: [{ dataset: writtenDataset(dataset), changes }] }, { signal });
  }

  pages(dataset: string, scan: AccessScan): AsyncGenerator<readonly Entry[], void, void> {
    return stepsOf(() => {
      this.#checks?.given("pages", scan);
      return this.#scans.pages(this.#order(dataset, scan, { isCount: false }));
    });
  }

  /** Counts the items at one point in time. `onProgress` gets the running total, which restarts if the count is retried. */
  async count(dataset: string, scan: AccessScan, onProgress: (count: number) => void): Promise<number> {
    return await this.#scans.count(this.#order(dataset, scan, { isCount: true }), onProgress);
  }

  async datasets(options?: SignalOptions): Promise<readonly string[]> {
    const { infos } = await this.call(
      describeDatasets,
      { name: undefined, recursive: true },
      { signal: signalOf(options) },
    );
    return infos.map(({ name }) => name).toSorted();
  }

  async createDataset(name: string, options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    checkText("name", name);
    const changes = { isReadOnly: undefined, isPlaceholder: undefined, user: {} };
    await this.call(createDataset, { name, parents: false, changes }, { signal });
  }

  async renameDataset(name: string, newName: string, options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    checkText("name", name);
    checkText("newName", newName);
    checkDataset(name);
    await this.call(renameDataset, { name, newName, parents: false }, { signal });
  }

  async destroyDataset(name: string, options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    checkText("name", name);
    checkDataset(name);
    await this.call(destroyDataset, { name, recursive: false }, { signal });
  }

  async status(options?: SignalOptions): Promise<StatusReply> {
    return await this.call(readStatus, {}, { signal: signalOf(options) });
  }

  async locks(prefix: string, options?: SignalOptions): Promise<LockList> {
    return await this.call(listLocks, { prefix }, { signal: signalOf(options) });
  }

  async tune(change: TuneChange, options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    await this.call(tuneVolume, tuneRequestOf(change), { signal });
  }

  async fence(request: AccessFence, options?: SignalOptions): Promise<FenceReply> {
    objectWith()("request", request);
    const { rid, ...rest } = request;
    bigintIn(0n, U64_MAX)("rid", rid);
    const { force: isForced, hasEnded, operator, signal = signalOf(options) } = fenceOptionsOf(rest);
    return await this.call(fenceMember, { rid, isForced, hasEnded, operator }, { signal });
  }

  close(): Promise<void> {
    return this.#caller.close();
  }

  #order(dataset: string, given: AccessScan, { isCount }: { readonly isCount: boolean }): ScanOrder {
    const source = sourceNamed(dataset);
    const scan = scanOptionsOf(given, "scan");
    const { signal } = scan;
    return {
      range: firstRange(scan),
      signal,
      isFixed: source.snapshot?.guid !== undefined,
      begin: (range) => scanThrough(this.#caller, { source, range, isCount }, signal),
    };
  }
}

/**
 * Converts a dataset's name to its form in a write request.
 * @throws RangeError for the name of a snapshot.
 */
export function writtenDataset(name: string): DatasetName {
  return { name: writableName(name) };
}

/** Reads DATASET, DATASET@SNAPSHOT or DATASET@SNAPSHOT@GUID. */
function sourceNamed(text: string): Source {
  checkDataset(text);
  const [name = "", snapshot, guid] = text.split("@");
  return { dataset: { name }, snapshot: snapshot === undefined ? undefined : { name: snapshot, guid } };
}

/** Rejects an impossible dataset name locally, without a request. */
function checkDataset(name: string): void {
  checkText("dataset", name);
  if (name.length > NAME_LENGTH_MAX) throw new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", name);
}
