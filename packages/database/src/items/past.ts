/* The snapshots of a database's dataset. A change that is retried after a rejoin may already have been made. */
import {
  checkText,
  copyBytes,
  type MaybePromise,
  settling,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import {
  checkSnapshotName,
  copyOf,
  type DatasetPort,
  type DatasetScanOptions,
  type Entry,
  itemsOf,
  type Pages,
  pastOf,
  type SnapshotInfo,
  type SnapshotPort,
  type WantedBase,
  wantedSnapshot,
} from "@holdfast/item-store/internal";
import {
  decodeEntry,
  decodeKey,
  decodeValue,
  decodeValues,
  type EncodedEntry,
  MemberItems,
  refusalOf,
} from "@holdfast/datasets/internal";
import type { Lasting, Membership } from "@holdfast/volume-node";
import { equalBytes } from "@holdfast/wire-format/internal";
import { keysOf, requireKey } from "./arguments.ts";
import { scanOrRefusal } from "../calls/call-errors.ts";
import type { CallReporter } from "../calls/call-reporter.ts";
import { type KeyRangeOptions, type PageOptions, pageRangeOf, rangeOf } from "../calls/options.ts";
import { change } from "../calls/remedies.ts";
import { collect } from "../calls/runner.ts";
import { isLedgerName } from "../limits/ledger-name.ts";
import type { Scope } from "../handle/scope.ts";
import type { DatasetParts, ItemsParts } from "../transactions/transaction-types.ts";

/**
 * Takes a snapshot of a dataset. In the order of calls it counts as a read of all keys, so it includes all earlier
 * writes of this thread.
 */
export function takeSnapshot(
  { scope, dataset: lasting, line, identity, isDatabase }: DatasetParts,
  name: string,
  signal: AbortSignal | undefined,
): Promise<SnapshotInfo> {
  let hasBegun = false;
  const take = async (dataset: DatasetPort, membership: Membership): Promise<SnapshotInfo> => {
    const find = async (): Promise<SnapshotInfo | undefined> =>
      (await pastOf(dataset).snapshots(signal)).find((snapshot) => snapshot.name === name);
    const found = await find();
    if (found !== undefined && hasBegun) return found;
    if (isDatabase === true && identity.kind === undefined) await checkHoldsData(dataset, membership, signal);
    hasBegun = found === undefined;
    checkSnapshotName("name", name);
    return await pastOf(dataset).take(name, { signal });
  };
  return scope.write(() => line.read({}, () => scope.shared.change(lasting, take, signal), { signal }));
}

/** Refuses a snapshot of an empty "main" beside other data: its rollback would succeed, and restore nothing. */
async function checkHoldsData(
  main: DatasetPort,
  { volume: { member } }: Membership,
  signal: AbortSignal | undefined,
): Promise<void> {
  const datasets = await member.datasets({ signal });
  const other =
    datasets.findLast((name) => name !== main.name && !isLedgerName(name)) ??
    (await member.objectStores({ signal }))[0]?.name;
  if (other === undefined || (await new MemberItems(main).count({ limit: 1, signal })) > 0) return;
  const text =
    `covers only the dataset "main", which is empty, and not "${other}" or anything else in the database: call snapshot() on each collection or dataset, ` +
    'or db.backup(path) for everything; if "main" is meant, call it on db.dataset("main")';
  throw refusalOf({ code: "mistake.snapshot", text }, "db.snapshot()");
}

/** Rolls a dataset back. Like any write, it is retried only if it is known to have had no effect. */
export function rollBack(
  { scope, dataset }: DatasetParts,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { growth } = scope.shared;
  const restore = async (port: DatasetPort): Promise<void> => {
    await pastOf(port).restore(wanted(port, "snapshot", name), undefined, { signal });
  };
  return change(dataset, restore, { kind: "write", growth, signal });
}

/** Destroys a snapshot. */
export function destroySnapshot(
  { scope, dataset: lasting }: DatasetParts,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  let guid: string | undefined;
  const destroy = async (dataset: DatasetPort): Promise<void> => {
    const found = (await pastOf(dataset).snapshots(signal)).find((snapshot) => snapshot.name === name);
    // On a retry, a newer snapshot with the same name must not be destroyed.
    if (guid !== undefined && found?.guid !== guid) return;
    guid = found?.guid;
    await pastOf(dataset).destroy(wanted(dataset, "name", name), { signal });
  };
  return scope.write(() => scope.shared.change(lasting, destroy, signal));
}

/** Pins a snapshot by its GUID, because after a rejoin the name may refer to another snapshot. */
export function lastingSnapshot({ dataset }: DatasetParts, name: string): Lasting<SnapshotPort> {
  checkText("snapshot", name);
  let guid: string | undefined;
  return dataset.derive(async (current) => {
    const snapshot = pastOf(current).at(wanted(current, "snapshot", name, guid));
    guid ??= (await snapshot.info(undefined)).guid;
    return snapshot;
  });
}

function wanted({ id, name }: DatasetPort, argument: string, text: string, guid?: string): WantedBase {
  return wantedSnapshot({ id, name }, { argument, text, guid });
}

/** The items of a snapshot. */
export class PastItems<T = unknown> {
  readonly #parts: ItemsParts<T>;
  readonly #past: Lasting<SnapshotPort>;
  readonly #reporter: CallReporter | undefined;

  /** @internal */
  constructor(parts: ItemsParts<T>, past: Lasting<SnapshotPort>, reporter?: CallReporter) {
    this.#reporter = reporter;
    this.#parts = parts;
    this.#past = past;
  }

  /** The value that a key had. */
  get<Value extends T = T>(key: string, options?: SignalOptions): NoInfer<Promise<Value | undefined>>;
  get<_ extends T = T>(key: string, options?: SignalOptions): Promise<T | undefined>;
  get(key: string, options?: SignalOptions): Promise<T | undefined> {
    return this.#report("get", async () => {
      const [own, signal] = [requireKey(key), signalOf(options)];
      return decodeValue(
        this.#parts.encoding,
        own,
        await this.#read((past) => past.view(own, copyOf, signal), signal),
      );
    });
  }

  /** The values that several keys had, in their order. */
  getMany<Value extends T = T>(
    keys: readonly string[],
    options?: SignalOptions,
  ): NoInfer<Promise<(Value | undefined)[]>>;
  getMany<_ extends T = T>(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]>;
  getMany(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    return this.#report("getMany", async () => {
      const [own, signal] = [keysOf(keys), signalOf(options)];
      return decodeValues(
        this.#parts.encoding,
        own,
        await this.#read((past) => past.getMany(own, signal), signal),
      );
    });
  }

  /** The items in key order. */
  scan<Value extends T = T>(
    options?: KeyRangeOptions,
  ): NoInfer<AsyncGenerator<EncodedEntry<Value>, void, void>>;
  scan<_ extends T = T>(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
  scan(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void> {
    return this.#scan("scan", options, (entry) => decodeEntry(this.#parts.encoding, entry));
  }

  /** The items of a scan as an array. */
  page<Value extends T = T>(options: PageOptions): NoInfer<Promise<EncodedEntry<Value>[]>>;
  page<_ extends T = T>(options: PageOptions): Promise<EncodedEntry<T>[]>;
  page(options: PageOptions): Promise<EncodedEntry<T>[]> {
    return this.#report("page", async () => {
      const { scope, encoding, checks } = this.#parts;
      checks?.given("page", options);
      const pages = lastingPastScan(this.#past, pageRangeOf(options));
      return await scope.call(() => collect(pages, (entry) => decodeEntry(encoding, entry)));
    });
  }

  /** Like {@link scan}, but yields only the keys, and decodes no value. */
  keys(options?: KeyRangeOptions): AsyncGenerator<string, void, void> {
    return this.#scan("keys", options, ({ key }) => decodeKey(key));
  }

  /** The number of items that a scan would find. */
  count(options?: KeyRangeOptions): Promise<number> {
    return this.#report("count", async () => {
      this.#parts.checks?.given("count", options);
      const range = rangeOf(options);
      return await this.#read((past) => past.count(range), range.signal);
    });
  }

  #report<R>(name: keyof PastItems, work: () => Promise<R>): Promise<R> {
    return this.#reporter?.run(name, "other", () => settling(work)) ?? settling(work);
  }

  #read<R>(work: (snapshot: SnapshotPort) => MaybePromise<R>, signal: AbortSignal | undefined): Promise<R> {
    return this.#past.repeat(async (past) => await work(past), signal, this.#parts.scope);
  }

  #scan<R>(
    name: "scan" | "keys",
    options: KeyRangeOptions | undefined,
    itemOf: (entry: Entry) => R,
  ): AsyncGenerator<R, void, void> {
    const items = scanOrRefusal(() => {
      this.#parts.checks?.given(name, options);
      return itemsOf(lastingPastScan(this.#past, rangeOf(options), this.#parts.scope), itemOf);
    });
    return this.#reporter?.steps(name, items) ?? items;
  }
}

/**
 * A scan of a snapshot, which resumes after a rejoin. `snapshot` must give the same snapshot under each membership.
 * Within another call, `scope` is absent.
 */
function lastingPastScan(snapshot: Lasting<SnapshotPort>, options: DatasetScanOptions, scope?: Scope): Pages {
  const bound = options.reverse === true ? "to" : "from";
  let missingCount = options.limit ?? Infinity;
  let last: Uint8Array | undefined;
  async function* rest(items: SnapshotPort): Pages {
    // A scan that resumes after a rejoin starts at the last key that it has yielded. Bounds are inclusive, so that key
    // comes again, unless its item has expired, and the limit allows for it.
    const left = last === undefined ? options : { ...options, [bound]: last, limit: missingCount + 1 };
    for await (const all of items.pages(left)) {
      const isAgain = last !== undefined && all[0] !== undefined && equalBytes(all[0].key, last);
      const page = all.slice(isAgain ? 1 : 0).slice(0, missingCount);
      const key = page.at(-1)?.key;
      if (key === undefined) continue;
      last = copyBytes(key);
      missingCount -= page.length;
      yield page;
    }
  }
  return snapshot.resume(rest, options.signal, scope);
}
