/* The transactions and batches over several datasets and views, of a member or of a client. */
import { checkFunction, signalOf, type SignalOptions, wrongType } from "@holdfast/environment/internal";
import type { AcrossPort, Change, ItemsPort, PartPort } from "@holdfast/item-store/internal";
import type { EncodedChange, EncodedTransaction, TransactionPart } from "../values/item-types.ts";
import type { AnyDataset, EncodedDataset } from "./any-dataset.ts";
import type { AttemptGuard, Guard } from "./guard.ts";
import { changesOf, type Handle, HANDLES } from "./handle.ts";
import { partOf } from "./item-calls.ts";

/** A transaction over any datasets of one volume or client. */
export interface VolumeTransaction {
  /** The reads and writes of this transaction in `dataset`. */
  in(dataset: AnyDataset): TransactionPart;
  /** The reads and writes of this transaction in a view that `dataset.as` returned. */
  in<T>(view: EncodedDataset<T>): EncodedTransaction<T>;
}

/** One change of a dataset in `volume.batch`. */
export interface VolumeChange extends Change {
  readonly dataset: AnyDataset;
}

/** One change of a view in `volume.batch`. */
export interface ViewChange<T> extends EncodedChange<NoInfer<T>> {
  readonly dataset: EncodedDataset<T>;
}

/** One change in `volume.batch`, to a dataset or to a view. */
export type AnyChange<T = unknown> = VolumeChange | ViewChange<T>;

/** The changes of `volume.batch`. Each value has the type of its own view. */
export type BatchChanges<Values extends readonly unknown[] = readonly unknown[]> = readonly [
  ...{ readonly [Index in keyof Values]: AnyChange<Values[Index]> },
];

/** The calls over the datasets of one opening. */
export class Across<Port extends ItemsPort = ItemsPort> {
  readonly #port: AcrossPort<Port>;
  readonly #guard: Guard;

  constructor(port: AcrossPort<Port>, guard: Guard) {
    this.#port = port;
    this.#guard = guard;
  }

  /** @param begin - Begins each attempt, for a layer that gives `run` more than datasets. */
  transaction<T, Given = VolumeTransaction>(
    run: (transaction: Given) => Promise<T>,
    options: SignalOptions | undefined,
    begin: (transaction: VolumeTransaction, attempt: AttemptGuard) => Promise<T> = (transaction, attempt) =>
      // The cast is safe: only a caller that passes `begin` names another type.
      attempt.run(run, transaction as Given),
  ): Promise<T> {
    const guard = this.#guard;
    return guard.call("transaction", undefined, () => {
      checkFunction("run", run);
      const signal = signalOf(options);
      const body = (partIn: (port: Port) => PartPort): Promise<T> => {
        const attempt = guard.attempt(signal);
        const within = (dataset: unknown): TransactionPart => {
          const { port, guard: own, codec } = this.#handleOf("dataset", dataset);
          return partOf({ port: partIn(port), guard: attempt.of(own), codec });
        };
        // The cast is safe: the calls have the types of the handle's codec.
        return begin({ in: within as VolumeTransaction["in"] }, attempt);
      };
      return guard.inTurn({ signal }, () => this.#port.transaction(body, signal));
    });
  }

  batch(changes: readonly AnyChange[], options: SignalOptions | undefined): Promise<void> {
    const write = async (): Promise<void> => {
      const [signal, ports, guards] = [signalOf(options), [] as Port[], new Set<Guard>()];
      const checked = changesOf(changes, (dataset, name) => {
        const handle = this.#handleOf(`${name}.dataset`, dataset);
        ports.push(handle.port);
        guards.add(handle.guard);
        return handle;
      });
      const turn = { signal, storing: [...guards] };
      await this.#guard.inTurn(turn, (own) => this.#port.write(ports, own, signal), checked);
    };
    return this.#guard.call("batch", changes, write, changes);
  }

  #handleOf(name: string, dataset: unknown): Handle<Port> {
    const handle = HANDLES.get(Object(dataset));
    if (handle === undefined) throw wrongType(name, "a dataset, as returned by volume.dataset()", dataset);
    if (handle.port.opening !== this.#port.opening)
      throw new TypeError(`${name} belongs to another volume, or to another opening of this one`);
    // The cast is safe: all ports of one opening are of one class.
    return handle as Handle<Port>;
  }
}
