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
import { changeInBytes, encodeChanges, type Mistake, WEIGHTS } from "@holdfast/item-store/internal";
import type { ObjectStore } from "@holdfast/object-store";
import { nodeClock } from "@holdfast/platform-node";
import {
  EncodingRecord,
  type HandleVolume,
  type RecordedDataset,
  type ValueEncoding,
} from "@holdfast/values";
import { HeldCalls } from "./held-calls.ts";
import { type ViewedDataset, ViewEncoding } from "./view-encodings.ts";
import { arrivesTwice } from "./bypasses.ts";
import { CallChecks, type IndependenceOptions, type Surroundings } from "./call-checks.ts";
import { optionalRead, OptionalWrites } from "./unawaited-calls.ts";
import { WatchedBodies } from "./watched-bodies.ts";
import { pendingCalls } from "../memory/heap-limit.ts";

/** How to open a dataset of a volume or a client. */
export interface DatasetOptions extends IndependenceOptions, SignalOptions {}

type Method = (...given: unknown[]) => unknown;

/** How a call reports an error, and the position of its argument that has a range or lifetimes, if it has one. */
type Shape = readonly [result: "promise" | "iterator" | "value", position?: number];

interface View {
  readonly checks: CallChecks;
  readonly encoding: ViewEncoding;
}

type Shapes = Partial<Record<keyof Dataset | keyof ObjectStore, Shape>>;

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

const OF_STORE: Shapes = { put: ["promise"], append: ["promise"], delete: ["promise"] };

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
  readonly held: HeldCalls = new HeldCalls();
  readonly #volume: HandleVolume;
  /** What each view needs for its calls in transactions and batches. */
  readonly #views: WeakMap<object, View> = new WeakMap();
  /** For each running transaction, the encodings that were guessing when it began to use them. */
  readonly #guessed: WeakMap<object, Set<ViewEncoding>> = new WeakMap();
  readonly #writes: WeakMap<object, OptionalWrites> = new WeakMap();

  constructor(volume: HandleVolume) {
    this.#volume = volume;
  }

  /** @param recordedOf - Returns the calls that the record of the encoding needs. */
  async dataset<Handle extends object>(
    dataset: Handle,
    recordedOf: (dataset: Handle) => RecordedDataset,
    { independent, signal }: DatasetOptions = {},
  ): Promise<Handle> {
    const [{ held }, recorded] = [this, recordedOf(dataset)];
    const { name, user } = await recorded.info({ signal });
    const viewed: ViewedDataset = {
      // The calls that are held wait for this count.
      dataset: { ...recorded, count: (options) => held.pass(() => recorded.count(options)) },
      record: new EncodingRecord(name, user),
      ...this.#volume,
    };
    // The cast is safe: the codec checks the encoding.
    const codecOf = (named: unknown): ViewEncoding =>
      new ViewEncoding(named as ValueEncoding<unknown>, viewed);
    const checks = new CallChecks(this, { of: "dataset", independent });
    const plain = (call: string, options: unknown): void => checks.plain(call, options);
    replace(
      dataset,
      "transaction",
      (transaction) => (run, options) =>
        transaction(
          this.watched(run, (part) => this.part(part), options),
          options,
        ),
    );
    checkCalls(dataset, OF_DATASET, plain, held);
    replace(
      dataset,
      "snapshot",
      (snapshot) =>
        (...given) =>
          held.isFree ? snapshot(...given) : held.hold(snapshot, given),
    );
    // The bounds `from` and `to` of changes are snapshots, and not keys.
    checkCalls(dataset, OF_CHANGES, (call, options) => {
      const { prefix, after }: Partial<ChangesOptions> = Object(options);
      checks.given(call, { prefix, after });
    });
    replace(dataset, "as", (as) => (named) => {
      const encoding = codecOf(named);
      const inEncoding = (call: string): Mistake | undefined => encoding.mistakeIn(call);
      return this.#view(Object(as(encoding)), {
        checks: new CallChecks(this, { of: "dataset", independent, inEncoding }),
        encoding,
      });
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
          await this.dataset(Object(await clone(...given)), recordedOf),
    );
    return dataset;
  }

  /**
   * The calls of a transaction in one dataset or view.
   * @param items - That dataset or view.
   * @param transaction - The argument of the transaction's function.
   */
  part<Part extends object>(part: Part, items?: unknown, transaction: object = part): Part {
    const view = this.#views.get(Object(items));
    if (view?.encoding.isGuessing === true) {
      this.#guessed.getOrInsertComputed(transaction, () => new Set()).add(view.encoding);
      noteIncrements(part, view.encoding);
    }
    const checks = view?.checks ?? this.#own;
    checkCalls(part, OF_TRANSACTION, (call, options) => checks.given(call, options));
    const optionalWrite = (write: Promise<unknown>): Promise<unknown> =>
      this.#writes.getOrInsertComputed(transaction, () => new OptionalWrites()).add(write);
    for (const call of ["get", "getMany", "lifetime", "count"])
      replace(
        part,
        call,
        (read) =>
          (...given) =>
            optionalRead(Object(read(...given))),
      );
    for (const call of ["increment", "deleteRange"])
      replace(
        part,
        call,
        (write) =>
          (...given) =>
            optionalWrite(Object(write(...given))),
      );
    return part;
  }

  /** A store of objects. @param open - Takes the options other than `independent`, and checks them. */
  async store<Options extends object>(
    options: (Options & IndependenceOptions) | undefined,
    open: (options: Options | undefined) => Promise<ObjectStore>,
  ): Promise<ObjectStore> {
    const { independent, ...others } = Object(options);
    if (independent !== undefined) checkBoolean("options.independent", independent);
    const checks = new CallChecks(this, { of: "store", independent });
    const store = await open("independent" in Object(options) ? others : options);
    return checkCalls(store, OF_STORE, (call) => checks.plain(call));
  }

  /** Calls the function of a transaction, and watches it. Its commit waits for its writes, and for the records of their encodings. */
  async run<A extends object, R>(
    body: (transaction: A) => R | Promise<R>,
    transaction: A,
    options: unknown,
  ): Promise<R> {
    return await this.#confirmed(await this.bodies.run(body, transaction), transaction, options);
  }

  /**
   * The body of a transaction, which is watched, and gets its argument through `checked`. What is no function is returned as it is, for
   * the transaction to refuse.
   */
  watched<Body>(run: Body, checked: (transaction: object) => object, options: unknown): Body {
    if (typeof run !== "function") return run;
    // The casts are safe: the function has the same parameter and result as `run`.
    return ((transaction: object) => this.run(run as Method, checked(transaction), options)) as Body;
  }

  /** A transaction over several datasets. */
  across<Across extends object>(transaction: Across): Across {
    replace(transaction, "in", (within) => (items) => this.part(Object(within(items)), items, transaction));
    return transaction;
  }

  /** An `Access`. It has no transactions. */
  access<Handle extends object>(access: Handle): Handle {
    return this.#withArguments(access, OF_ACCESS);
  }

  /** Runs a call of the volume itself in its turn, unless it is a mistake. */
  call<R>(call: string, options: unknown, work: () => Promise<R>): Promise<R> {
    try {
      this.#own.plain(call);
    } catch (error) {
      return rejection(error);
    }
    return counted(call, undefined, () => this.inTurn(work, options));
  }

  /** Runs `work` after the calls that are held. @param options - Those of its call, for their signal. */
  inTurn<R>(work: () => Promise<R>, options: unknown): Promise<R> {
    return this.held.isFree ? work() : this.held.hold<[unknown], Promise<R>>(work, [options]);
  }

  /** Like {@link call}, for a batch over datasets and views. */
  batch<Changes, Options>(
    changes: Changes,
    options: Options,
    write: (changes: Changes, options: Options) => Promise<void>,
  ): Promise<void> {
    try {
      this.#own.plain("batch", changes);
      if (!Array.isArray(changes)) return write(changes, options);
      const guessing = new Set<ViewEncoding>();
      for (const change of changes) {
        const encoding = this.#views.get(change?.dataset)?.encoding;
        if (encoding?.isGuessing === true) guessing.add(encoding);
      }
      if (guessing.size === 0 && this.held.isFree)
        return counted("batch", changes, () => write(changes, options));
      // The cast is safe: a batch takes the changes of views and of datasets alike.
      const encoded = encodeChanges(changes, (change) =>
        this.#views.has(change?.dataset) ? changeInBytes(change) : change,
      ) as Changes;
      return counted("batch", changes, () =>
        this.held.guessing([...guessing], () => this.held.hold(write, [encoded, options])),
      );
    } catch (error) {
      return rejection(error);
    }
  }

  async #confirmed<R>(result: R, transaction: object, options: unknown): Promise<R> {
    const writes = this.#writes.get(transaction);
    if (writes !== undefined) await writes.finish();
    for (const encoding of this.#guessed.get(transaction) ?? [])
      await encoding.beforeCommit(Object(options).signal);
    return result;
  }

  #view(view: object, { checks, encoding }: View): object {
    this.#views.set(view, { checks, encoding });
    if (encoding.isGuessing) noteIncrements(view, encoding);
    for (const call of ["put", "batch", "compareAndSet", "increment"])
      replace(
        view,
        call,
        (write) =>
          (...given) =>
            encoding.isGuessing ? this.held.guessing([encoding], () => write(...given)) : write(...given),
      );
    replace(view, "transaction", (transaction) => (run, options) => {
      if (typeof run !== "function") return transaction(run, options);
      return transaction(
        async (part: object) => await this.#confirmed(await run(this.part(part, view)), part, options),
        options,
      );
    });
    return checkCalls(view, OF_VIEW, (call, options) => checks.plain(call, options));
  }

  #withArguments<Handle extends object>(handle: Handle, shapes: Shapes): Handle {
    return checkCalls(handle, shapes, (call, options) => this.#own.given(call, options));
  }
}

/** Makes each call of the table that the handle has run `check` first, and then wait for the calls that are `held`. Such calls count as pending. */
function checkCalls<Handle extends object>(
  handle: Handle,
  shapes: Shapes,
  check: (call: string, options: unknown) => void,
  held?: HeldCalls,
): Handle {
  for (const [call, [result, position]] of Object.entries(shapes))
    replace(handle, call, (method) => (...given) => {
      try {
        check(call, position === undefined ? undefined : given[position]);
      } catch (error) {
        if (result === "value") throw error;
        return result === "promise" ? rejection(error) : failing(error);
      }
      if (held === undefined || result === "value") return method(...given);
      if (result === "promise")
        return counted(call, given[0], () =>
          Object(held.isFree ? method(...given) : held.hold(method, given)),
        );
      if (held.isFree) return method(...given);
      const made = held.hold(method, given);
      // The first step of the loop reports the error.
      void Promise.allSettled([made]);
      return stepsOf(made);
    });
  return handle;
}

/** Begins a call and counts it as pending, unless it is refused. @param first - Its first argument, which may list keys or changes. */
function counted<R>(call: string, first: unknown, begin: () => Promise<R>): Promise<R> {
  const furtherCount = Array.isArray(first) ? Math.max(0, first.length - 1) : 0;
  const weight =
    (call === "transaction" ? WEIGHTS.heavy : WEIGHTS.usual) +
    furtherCount * (call === "batch" ? WEIGHTS.change : WEIGHTS.key);
  return pendingCalls.refusal(call) ?? pendingCalls.during(weight, begin());
}

function noteIncrements(handle: object, encoding: ViewEncoding): void {
  replace(handle, "increment", (increment) => (...given) => {
    encoding.noteIncrement();
    return increment(...given);
  });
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

async function* stepsOf(steps: Promise<unknown>): AsyncGenerator<unknown, void, void> {
  yield* Object(await steps);
}

async function* failing(error: unknown): AsyncGenerator<never, void, void> {
  yield await Promise.reject(error);
}
