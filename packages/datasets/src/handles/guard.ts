/*
 * What happens around the calls of a program's handle: they are checked for mistakes, count as pending, and keep to the encoding that their
 * dataset has recorded. That needs Node.js, so a handle is given its guard when it is made.
 */
import {
  checkBoolean,
  checkSignal,
  type MaybePromise,
  type OptionChecks,
  settling,
  type SignalOptions,
} from "@holdfast/environment/internal";
import type { ItemsPort } from "@holdfast/item-store/internal";
import { codecOf, type Encoding } from "../values/codecs.ts";
import type { GatedCodec } from "../values/value-gate.ts";

/** Whether a handle may be used from within transactions that it takes no part in. */
export interface IndependenceOptions {
  /**
   * If true, the function of a transaction may call this handle, as it calls a store of sessions or a log. Such a call takes effect at
   * once, is repeated with the function, and stays if the transaction fails. Other handles do not inherit the option.
   */
  readonly independent?: boolean | undefined;
}

/** How to open a dataset of a volume or a client. */
export interface DatasetOptions extends IndependenceOptions, SignalOptions {}

/** The checks of {@link DatasetOptions}. */
export const DATASET_OPTIONS: OptionChecks<DatasetOptions> = {
  independent: checkBoolean,
  signal: checkSignal,
};

/** How a call takes its turn. */
export interface Turn {
  readonly signal?: AbortSignal | undefined;
  /** The guards of the handles through which the call stores values. It waits until their encodings are recorded. */
  readonly storing?: readonly CallGuard[];
}

/** Guards calls. Their `options` are still unchecked. For a batch, they are its changes. */
export interface CallGuard {
  /** @throws TypeError for a mistake. */
  check(call: string, options?: unknown): void;
  /** Checks a call, and runs it. What `work` throws becomes a rejection. @param list - The call's keys or changes. */
  call<R>(call: string, options: unknown, work: () => MaybePromise<R>, list?: unknown): Promise<R>;
  /** Calls `work` at once, or after the calls that wait. It then gets copies of the bytes in `given`. */
  inTurn<Given extends unknown[], R>(
    turn: Turn,
    work: (...given: Given) => MaybePromise<R>,
    ...given: Given
  ): MaybePromise<R>;
}

/** Guards one attempt of a transaction. */
export interface AttemptGuard {
  /** The guard of the attempt's calls through a handle. */
  of(handle: CallGuard): CallGuard;
  /** Calls the program's function, and resolves when the attempt may be committed. */
  run<A, R>(body: (transaction: A) => R | Promise<R>, transaction: A): Promise<R>;
}

/** Guards a volume, a dataset, a view or a snapshot, and gives the guards of the handles that come from it. */
export interface Guard extends CallGuard {
  /** For the reads of snapshots, which take no part in transactions. */
  readonly past: Guard;
  view(encoding: Encoding<unknown> | undefined): {
    readonly codec: GatedCodec<unknown>;
    readonly guard: Guard;
  };
  /** For another dataset of the same volume. */
  dataset(port: ItemsPort, options?: DatasetOptions): Promise<Guard>;
  attempt(signal: AbortSignal | undefined): AttemptGuard;
}

const UNGUARDED_ATTEMPT: AttemptGuard = {
  of: (handle) => handle,
  run: (body, transaction) => Promise.resolve(body(transaction)),
};

/** For the handles that Holdfast uses itself, and those of a member without Node.js. */
export const UNGUARDED: Guard = {
  check: () => {},
  call: (_call, _options, work) => settling(work),
  inTurn: (_turn, work, ...given) => work(...given),
  get past() {
    return UNGUARDED;
  },
  view: (encoding = "structured") => ({ codec: codecOf(encoding), guard: UNGUARDED }),
  dataset: async () => UNGUARDED,
  attempt: () => UNGUARDED_ATTEMPT,
};
