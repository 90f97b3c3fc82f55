/* The guards of the handles that a program gets from `openVolume` and `connect`. */
import {
  checkBoolean,
  checkSignal,
  invariant,
  type MaybePromise,
  settling,
} from "@holdfast/environment/internal";
import type {
  AttemptGuard,
  CallGuard,
  DatasetOptions,
  Guard,
  IndependenceOptions,
  Turn,
} from "@holdfast/datasets/internal";
import { type ItemsPort, WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import type { ObjectStore } from "@holdfast/object-store";
import { nodeClock } from "@holdfast/platform-node";
import { EncodingRecord, type HandleVolume, type ValueEncoding } from "@holdfast/values";
import { arrivesTwice } from "./bypasses.ts";
import { CallChecks, type CheckedHandle, type Surroundings } from "./call-checks.ts";
import { HeldCalls } from "./held-calls.ts";
import { optionalRead, OptionalWrites } from "./unawaited-calls.ts";
import { type ViewedDataset, ViewEncoding } from "./view-encodings.ts";
import { WatchedBodies } from "./watched-bodies.ts";

/** What the guards of one volume or client share. */
export interface GuardedVolume extends Surroundings, HandleVolume {
  readonly held: HeldCalls;
}

/** The handle that a guard belongs to. */
interface GuardedHandle extends CheckedHandle {
  /** Present for a dataset, and for the handles that come from it. */
  readonly viewed?: ViewedDataset;
  /** Present for a view. */
  readonly encoding?: ViewEncoding;
  /** True for a snapshot. Its calls are allowed in transactions, wait for no others, and do not count as pending. */
  readonly isPast?: boolean;
}

/** The guard of a newly opened volume or client. */
export function guardOf(volume: HandleVolume): HandleGuard {
  const shared = { ...volume, bodies: new WatchedBodies(), clock: nodeClock, held: new HeldCalls() };
  return new HandleGuard(shared, { of: "volume" });
}

/** Guards one handle. `Guard` documents the methods. */
export class HandleGuard implements Guard {
  readonly volume: GuardedVolume;
  readonly checks: CallChecks;
  readonly #handle: GuardedHandle;

  constructor(volume: GuardedVolume, handle: GuardedHandle) {
    this.volume = volume;
    this.checks = new CallChecks(volume, handle);
    this.#handle = handle;
  }

  get past(): HandleGuard {
    return new HandleGuard(this.volume, { ...this.#handle, isPast: true });
  }

  check(call: string, options?: unknown): void {
    if (this.#handle.isPast === true) this.checks.given(call, options);
    else this.checks.plain(call, options);
  }

  call<R>(call: string, options: unknown, work: () => MaybePromise<R>, list?: unknown): Promise<R> {
    return unlessMistaken(this, call, options, () => {
      if (this.#handle.isPast === true) return settling(work);
      if (call === "increment") this.#handle.encoding?.noteIncrement();
      return pendingCalls.refusal(call) ?? pendingCalls.during(weightOf(call, list), settling(work));
    });
  }

  inTurn<Given extends unknown[], R>(
    { signal, storing = [] }: Turn,
    work: (...given: Given) => MaybePromise<R>,
    ...given: Given
  ): MaybePromise<R> {
    const { held } = this.volume;
    const unrecorded = storing.flatMap((guard) => {
      const encoding = HandleGuard.#encodingOf(guard);
      return encoding?.isGuessing === true && encoding.isUnconfirmed ? [encoding] : [];
    });
    const isFree = this.#handle.isPast === true || (held.isFree && unrecorded.length === 0);
    return isFree ? work(...given) : held.hold(work, given, unrecorded, signal);
  }

  /** Runs a call of the volume itself in its turn. The call checks its own options. */
  afterHeld<R>(options: unknown, work: () => Promise<R>): Promise<R> {
    const { signal } = Object(options);
    return settling(() => {
      checkSignal("options.signal", signal);
      return this.inTurn({ signal }, work);
    });
  }

  view(named: ValueEncoding<unknown> | undefined): ReturnType<Guard["view"]> {
    const { viewed } = this.#handle;
    invariant(viewed !== undefined, "a view comes from a dataset");
    const encoding = new ViewEncoding(named, viewed, this.volume);
    const inEncoding: CheckedHandle["inEncoding"] = (call) => encoding.mistakeIn(call);
    return {
      codec: encoding,
      guard: new HandleGuard(this.volume, { ...this.#handle, encoding, inEncoding }),
    };
  }

  async dataset(port: ItemsPort, { independent, signal }: DatasetOptions = {}): Promise<HandleGuard> {
    const { name, user } = await port.info(signal);
    const viewed = { port, record: new EncodingRecord(name, user) };
    return new HandleGuard(this.volume, { of: "dataset", independent, viewed });
  }

  attempt(signal: AbortSignal | undefined): AttemptGuard {
    const [writes, guessed] = [new OptionalWrites(), new Set<ViewEncoding>()];
    return {
      of(handle) {
        if (!(handle instanceof HandleGuard)) return handle;
        const { encoding } = handle.#handle;
        if (encoding?.isGuessing === true) guessed.add(encoding);
        return partGuardOf(handle.checks, encoding, writes);
      },
      run: async (body, transaction) => {
        const result = await this.volume.bodies.run(body, transaction);
        await writes.finish();
        for (const encoding of guessed) await encoding.beforeCommit(signal);
        return result;
      },
    };
  }

  /** Opens a store of objects. @param open - Takes the options other than `independent`, and checks them. */
  async store<Options extends object>(
    options: (Options & IndependenceOptions) | undefined,
    open: (options: Options | undefined) => Promise<ObjectStore>,
  ): Promise<ObjectStore> {
    const { independent, ...others } = Object(options);
    if (independent !== undefined) checkBoolean("options.independent", independent);
    const guard = new HandleGuard(this.volume, { of: "store", independent });
    const store = await open("independent" in Object(options) ? others : options);
    return {
      ...store,
      put: (...given) => unlessMistaken(guard, "put", undefined, () => store.put(...given)),
      append: (...given) => unlessMistaken(guard, "append", undefined, () => store.append(...given)),
      delete: (...given) => unlessMistaken(guard, "delete", undefined, () => store.delete(...given)),
    };
  }

  static #encodingOf(guard: CallGuard): ViewEncoding | undefined {
    return #handle in guard ? guard.#handle.encoding : undefined;
  }
}

/** The guard of a transaction's calls through one handle. The function need not await them. */
function partGuardOf(
  checks: CallChecks,
  encoding: ViewEncoding | undefined,
  writes: OptionalWrites,
): CallGuard {
  return {
    check: (call, options) => checks.given(call, options),
    call(call, options, work) {
      const outcome = settling(() => {
        checks.given(call, options);
        if (call === "increment") encoding?.noteIncrement();
        return work();
      });
      return call === "increment" || call === "deleteRange" ? writes.add(outcome) : optionalRead(outcome);
    },
    inTurn: (_turn, work, ...given) => work(...given),
  };
}

function unlessMistaken<R>(
  guard: CallGuard,
  call: string,
  options: unknown,
  begin: () => Promise<R>,
): Promise<R> {
  try {
    guard.check(call, options);
  } catch (error) {
    const rejected = Promise.reject(error);
    if (arrivesTwice(error)) void Promise.allSettled([rejected]);
    return rejected;
  }
  return begin();
}

function weightOf(call: string, list: unknown): number {
  if (call === "transaction") return WEIGHTS.heavy;
  const furtherCount = Array.isArray(list) ? Math.max(0, list.length - 1) : 0;
  return WEIGHTS.usual + furtherCount * (call === "batch" ? WEIGHTS.change : WEIGHTS.key);
}
