import { CallLine, LocationError, openLastingDataset } from "@holdfast/database";
import { hasCode } from "@holdfast/environment/internal";
import {
  type Change,
  type DatasetPort,
  type DatasetScanOptions as ScanOptions,
  type Entry,
  OutcomeUnknownError,
} from "@holdfast/item-store/internal";
import { Dataset, portOf, withDurability } from "@holdfast/datasets/internal";
import { Volume, type VolumePort } from "@holdfast/volume-node";
import { LevelLocationError } from "./errors.ts";
import { sizeOf } from "./formats.ts";
import { MAIN, openDataset } from "./open-dataset.ts";
import type { HoldfastLevelOptions } from "./options.ts";

/** How a database reaches its dataset. */
export interface Connection {
  /** For reads from the cache; undefined while the volume is not open. */
  readonly dataset: Dataset | undefined;
  readonly line: CallLine;
  /** Runs work that may be repeated. */
  read<T>(work: (dataset: Dataset) => Promise<T>): Promise<T>;
  /** A scan of the live dataset. Its values are lent. */
  pages(options: ScanOptions): AsyncGenerator<readonly Entry[], void, void>;
  /** With `isSync` the write is durable, whatever the database has chosen. */
  write(changes: readonly Change[], isSync: boolean): Promise<void>;
  /** Counts and traces one call that writes. */
  reportWrite<T>(call: string, work: () => Promise<T>): Promise<T>;
  close(): Promise<void>;
}

/** The connection to a dataset whose volume the program opens and closes itself. All its writes are durable. */
export function borrowed(given: Dataset): Connection {
  // The program's handle refuses mistakes, such as swapped bounds, which Level must answer as LevelDB does.
  const dataset = withDurability(given, "strict");
  return {
    dataset,
    line: CallLine.of(portOf(given)),
    read: (work) => work(dataset),
    pages: (scan) => dataset.pages(scan),
    write: (changes) => dataset.batch(changes),
    reportWrite: (_, work) => work(),
    close: () => Promise.resolve(),
  };
}

/** The connection to a path or a URL. It outlasts evictions, and lets the process exit. @throws {@link LevelLocationError} */
export async function lasting(location: string, options: HoldfastLevelOptions): Promise<Connection> {
  const isMain = (options.dataset ?? MAIN) === MAIN;
  let opening = isMain ? { ...options, errorIfExists: false } : options;
  const open = async (volume: VolumePort): Promise<DatasetPort> => {
    const dataset = await openDataset(new Volume(volume), opening);
    opening = { ...options, createIfMissing: false, errorIfExists: false };
    return portOf(dataset);
  };
  // Level reads through the calls of a `Dataset`, because a program may also pass one.
  let facade: Dataset | undefined;
  const facadeOf = (port: DatasetPort): Dataset =>
    facade !== undefined && portOf(facade) === port ? facade : (facade = new Dataset(port));
  const handle = await openLastingDataset(location, open, {
    // abstract-level fills in `true`, so that value does not say that the program wants a database in the output of a build.
    create: options.createIfMissing === false ? false : undefined,
    sizeBytes: options.sizeBytes === undefined ? undefined : Number(options.sizeBytes),
    volume: options.volume,
    onFound(isNew) {
      if (isMain && options.errorIfExists === true && !isNew)
        throw new LevelLocationError(location, "exists");
    },
  }).catch((error: unknown) => {
    throw inWordsOfLevel(error, location);
  });
  return {
    get dataset() {
      return handle.dataset && facadeOf(handle.dataset);
    },
    get line() {
      return handle.line;
    },
    read: (work) => handle.read((port) => work(facadeOf(port))),
    pages: (scan) => handle.pages(scan),
    write: (changes, isSync) =>
      handle.write(changes, sizeOf(changes), isSync ? "strict" : options.durability).catch(throwOfWrite),
    reportWrite: (call, work) => handle.reportWrite(call, work),
    close: () => handle.close(),
  };
}

/** A write that the device has refused fails as it does on a volume that the program has opened. */
function throwOfWrite(error: unknown): never {
  const isRefused =
    error instanceof OutcomeUnknownError && hasCode(error.cause, "ERR_HOLDFAST_JOURNAL_WRITE");
  throw isRefused ? error.cause : error;
}

function inWordsOfLevel(error: unknown, location: string): unknown {
  if (!(error instanceof LocationError)) return error;
  const { problem } = error.facts;
  if (problem === "missing" || problem === "leveldb") return new LevelLocationError(location, problem);
  if (problem === "build-output") return error;
  // Programs look at the code of the file system's error.
  return error.cause ?? error;
}
