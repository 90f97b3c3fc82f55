/*
 * Puts the checks for mistakes on the handles that a program gets from `openVolume`, `connect` and `connectToMember`.
 *
 * A member and a client have different classes with the same calls, and Holdfast uses those classes itself. So the checks are added to
 * single handles, by one table of their calls.
 */
import {
  checkBoolean,
  checkSignal,
  type OptionChecks,
  optionsOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import type { ChangesOptions, Dataset } from "@holdfast/item-store";
import { nodeClock } from "@holdfast/platform-node";
import { EncodingRecord, type RecordedDataset } from "../values/encoding-record.ts";
import type { ValueEncoding } from "../values/encodings.ts";
import { type ViewCodec, ViewEncodings } from "../values/view-encodings.ts";
import { arrivesTwice } from "./bypasses.ts";
import { CallChecks, type IndependenceOptions, type Surroundings } from "./call-checks.ts";
import { WatchedBodies } from "./watched-bodies.ts";

/** How to open a dataset of a volume or a client. */
export interface DatasetOptions extends IndependenceOptions, SignalOptions {}

type Method = (...given: unknown[]) => unknown;

/** How a call reports an error, and the position of its argument that has a range or lifetimes, if it has one. */
type Shape = readonly [result: "promise" | "iterator" | "value", position?: number];

type Shapes = Partial<Record<keyof Dataset, Shape>>;

const DATASET_OPTIONS: OptionChecks<DatasetOptions> = { independent: checkBoolean, signal: checkSignal };

const RANGE_READS: Shapes = { scan: ["iterator", 0], pages: ["iterator", 0], count: ["promise", 0] };

/** The other calls of a view only pass their arguments on to its dataset. */
const OF_VIEW: Shapes = {
  getMany: ["promise"],
  put: ["promise", 2],
  batch: ["promise", 0],
  compareAndSet: ["promise", 3],
  increment: ["promise", 2],
  transaction: ["promise"],
};

const OF_DATASET: Shapes = {
  ...RANGE_READS,
  ...OF_VIEW,
  get: ["promise"],
  view: ["promise"],
  tryGet: ["value"],
  tryGetMany: ["value"],
  lifetime: ["promise"],
  delete: ["promise"],
  deleteRange: ["promise", 0],
  rollback: ["promise"],
};

const OF_TRANSACTION: Shapes = {
  ...RANGE_READS,
  put: ["value", 2],
  increment: ["promise", 2],
  deleteRange: ["promise", 0],
};

const OF_CHANGES: Shapes = {
  changes: ["iterator", 0],
  changePages: ["iterator", 0],
  estimateChanges: ["promise", 0],
};

const OF_ACCESS: Shapes = { batch: ["promise", 1], pages: ["iterator", 1] };

/** The checked options of `volume.dataset`. */
export function datasetOptionsOf(given: DatasetOptions | undefined): DatasetOptions {
  return optionsOf(given, DATASET_OPTIONS);
}

/** The checks of one volume or client. Each method that takes a handle changes it, and returns it. */
export class VolumeChecks implements Surroundings {
  readonly bodies: WatchedBodies = new WatchedBodies();
  readonly clock: Surroundings["clock"] = nodeClock;
  readonly #own: CallChecks = new CallChecks(this, { of: "volume" });
  readonly #encodings: ViewEncodings;
  /** The checks of each view, for its calls in transactions. */
  readonly #ofViews: WeakMap<object, CallChecks> = new WeakMap();

  /** @param location - For the commands in refusals. */
  constructor(location: string) {
    this.#encodings = new ViewEncodings(location);
  }

  async dataset<Handle extends RecordedDataset>(
    dataset: Handle,
    { independent, signal }: DatasetOptions = {},
  ): Promise<Handle> {
    const { name, user } = await dataset.info({ signal });
    const record = new EncodingRecord(name, user);
    // The cast is safe: the codec checks the encoding.
    const codecOf = (named: unknown): ViewCodec =>
      this.#encodings.codecOf(dataset, record, named as ValueEncoding<unknown>);
    const checks = new CallChecks(this, { of: "dataset", independent });
    const plain = (call: string, options: unknown): void => checks.plain(call, options);
    replace(
      dataset,
      "transaction",
      (transaction) => (run, options) =>
        transaction(
          this.watched(run, (part) => this.part(part)),
          options,
        ),
    );
    checkCalls(dataset, OF_DATASET, plain);
    // The bounds `from` and `to` of changes are snapshots, and not keys.
    checkCalls(dataset, OF_CHANGES, (call, options) => {
      const { prefix, after }: Partial<ChangesOptions> = Object(options);
      checks.given(call, { prefix, after });
    });
    replace(dataset, "as", (as) => (named) => {
      const codec = codecOf(named);
      return this.#view(
        Object(as(codec)),
        new CallChecks(this, { of: "dataset", independent, inEncoding: (call) => codec.mistakeIn(call) }),
        record,
      );
    });
    replace(dataset, "at", (at) => (...given) => {
      const snapshot = this.#withArguments(Object(at(...given)), RANGE_READS);
      replace(snapshot, "as", (as) => (named) => as(codecOf(named)));
      return snapshot;
    });
    replace(
      dataset,
      "clone",
      (clone) =>
        async (...given) =>
          await this.dataset(Object(await clone(...given))),
    );
    return dataset;
  }

  /** The calls of a transaction in one dataset or view. @param items - That dataset or view. */
  part<Part extends object>(part: Part, items?: unknown): Part {
    const checks = this.#ofViews.get(Object(items)) ?? this.#own;
    return checkCalls(part, OF_TRANSACTION, (call, options) => checks.given(call, options));
  }

  /** Calls the function of a transaction, and watches it. Its commit waits for the records of the encodings that it has used. */
  async run<A, R>(body: (transaction: A) => R | Promise<R>, transaction: A): Promise<R> {
    return await this.#encodings.behind(await this.bodies.run(body, transaction));
  }

  /**
   * The body of a transaction, which is watched, and gets its argument through `checked`. What is no function is returned as it is, for
   * the transaction to refuse.
   */
  watched<Body>(run: Body, checked: (transaction: object) => object): Body {
    if (typeof run !== "function") return run;
    // The casts are safe: the function has the same parameter and result as `run`.
    return ((transaction: object) => this.run(run as Method, checked(transaction))) as Body;
  }

  /** A transaction over several datasets. */
  across<Across extends object>(transaction: Across): Across {
    replace(transaction, "in", (within) => (items) => this.part(Object(within(items)), items));
    return transaction;
  }

  /** An `Access`. It has no transactions. */
  access<Handle extends object>(access: Handle): Handle {
    return this.#withArguments(access, OF_ACCESS);
  }

  /** Runs a call of the volume itself, unless it is a mistake. */
  call<R>(call: string, options: unknown, work: () => Promise<R>): Promise<R> {
    try {
      this.#own.plain(call, options);
    } catch (error) {
      return rejection(error);
    }
    return this.#encodings.behind(work());
  }

  #view(view: object, checks: CallChecks, record: EncodingRecord): object {
    this.#ofViews.set(view, checks);
    for (const call of ["put", "batch", "compareAndSet"])
      replace(
        view,
        call,
        (write) =>
          (...given) =>
            this.#encodings.behind(write(...given), record),
      );
    replace(
      view,
      "transaction",
      (transaction) => (run, options) =>
        transaction(typeof run === "function" ? (part: object) => run(this.part(part, view)) : run, options),
    );
    return checkCalls(view, OF_VIEW, (call, options) => checks.plain(call, options));
  }

  #withArguments<Handle extends object>(handle: Handle, shapes: Shapes): Handle {
    return checkCalls(handle, shapes, (call, options) => this.#own.given(call, options));
  }
}

/** Makes each call of the table that the handle has run `check` first. */
function checkCalls<Handle extends object>(
  handle: Handle,
  shapes: Shapes,
  check: (call: string, options: unknown) => void,
): Handle {
  for (const [call, [result, position]] of Object.entries(shapes))
    replace(handle, call, (method) => (...given) => {
      try {
        check(call, position === undefined ? undefined : given[position]);
      } catch (error) {
        if (result === "value") throw error;
        return result === "promise" ? rejection(error) : failing(error);
      }
      return method(...given);
    });
  return handle;
}

/** Replaces a method of one object, if it has that method. */
function replace(handle: object, name: string, wrap: (method: Method) => Method): void {
  const method: Method | undefined = Reflect.get(handle, name);
  if (method !== undefined)
    Object.defineProperty(handle, name, {
      value: wrap(method.bind(handle)),
      writable: true,
      configurable: true,
    });
}

function rejection(error: unknown): Promise<never> {
  const rejected = Promise.reject(error);
  if (arrivesTwice(error)) void Promise.allSettled([rejected]);
  return rejected;
}

async function* failing(error: unknown): AsyncGenerator<never, void, void> {
  yield await Promise.reject(error);
}
