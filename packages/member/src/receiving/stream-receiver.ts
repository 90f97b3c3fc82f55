/*
 * Checks the changes of a stream, and gives them the keys of the receiving dataset.
 */
import {
  bigintIn,
  checkBytes,
  checkOptions,
  integerIn,
  Mutex,
  U64_MAX,
  wrongType,
} from "@holdfast/environment/internal";
import {
  checkStoredLength,
  DatasetKeys,
  type SortedRunItem,
  storedValueOf,
  userKeyBytes,
} from "@holdfast/item-store/internal";
import { RECEIVED_EPOCH_MAX, type ReceiveState } from "@holdfast/volume/internal";
import { compareBytes, FIRST_KEY, type Key } from "@holdfast/wire-format/internal";
import { type ReceiveCall, type ReceivePorts, SortedRunSession } from "./sorted-run-session.ts";
import type { AcceptOptions, ReceivedChange, Receiver } from "@holdfast/volume-endpoint/internal";
import { withGrace } from "./with-grace.ts";

/** See {@link Receiver}. */
export class StreamReceiver implements Receiver {
  readonly after: Uint8Array | undefined;
  readonly #ports: ReceivePorts;
  readonly #call: ReceiveCall;
  readonly #session: SortedRunSession;
  readonly #keys: DatasetKeys;
  readonly #mutex: Mutex = new Mutex();
  readonly #staged: Key | undefined;
  #last: Key = FIRST_KEY;
  /** The reason why further changes are refused. Accepting a change after a failure would leave a gap. */
  #end: { readonly error: unknown } | undefined;

  constructor(ports: ReceivePorts, state: ReceiveState, call: ReceiveCall) {
    this.after = state.after && userKeyBytes(state.after);
    this.#ports = ports;
    this.#call = call;
    this.#session = new SortedRunSession(ports, state, call);
    this.#keys = new DatasetKeys(state.dataset);
    this.#staged = state.after;
  }

  write(changes: readonly ReceivedChange[]): Promise<void> {
    const { link, valueBytesMax } = this.#ports;
    return this.#step(async () => {
      if (!Array.isArray(changes)) throw wrongType("changes", "an array", changes);
      // A value that is too long now may fit after the volume has grown.
      const formerMax = link.mayGrow ? valueBytesMax() : Infinity;
      for (const change of changes) {
        const long = (change.value?.length ?? 0) > formerMax ? valueToStore(change) : undefined;
        if (long !== undefined) await link.withRoom(0, async () => checkStoredLength(long, valueBytesMax()));
      }
      await this.#session.write(this.#itemsOf(changes));
    });
  }

  async accept(options: AcceptOptions = {}): Promise<void> {
    checkOptions<AcceptOptions>("options", options, {
      nextId: bigintIn(0n, U64_MAX),
      tokenEpoch: bigintIn(0n, RECEIVED_EPOCH_MAX),
    });
    const { nextId, tokenEpoch } = options;
    await this.#step(async () => {
      await this.#session.accept({ nextId, tokenEpoch });
      this.#end = { error: new TypeError("this stream was already accepted") };
    });
  }

  suspend(): Promise<void> {
    const suspending = this.#exclusively(() => {
      this.#end ??= { error: new TypeError("this session is suspended: begin a new one") };
      return this.#session.suspend();
    });
    return this.#session.tidied(suspending);
  }

  #step(work: () => Promise<void>): Promise<void> {
    return this.#exclusively(async () => {
      if (this.#end !== undefined) throw this.#end.error;
      try {
        await work();
      } catch (error) {
        this.#end = { error };
        throw error;
      }
    });
  }

  #exclusively(work: () => Promise<void>): Promise<void> {
    return withGrace(this.#mutex.run(work), this.#call, this.#ports.clock);
  }

  *#itemsOf(changes: readonly ReceivedChange[]): Generator<SortedRunItem, void, void> {
    const valueBytesMax = this.#ports.valueBytesMax();
    for (const change of changes) {
      const key = this.#keys.key(change.key);
      if (compareBytes(key, this.#last) <= 0) throw new RangeError("the keys of a stream must rise strictly");
      const value = valueToStore(change);
      if (value !== undefined) checkStoredLength(value, valueBytesMax);
      this.#last = key;
      if (this.#staged === undefined || compareBytes(key, this.#staged) > 0) yield { key, value };
    }
  }
}

function valueToStore({ value, expiresAtMs }: ReceivedChange): Uint8Array | undefined {
  if (value === undefined) return undefined;
  checkBytes("value", value);
  if (expiresAtMs === undefined) return storedValueOf(value, undefined);
  integerIn(1, Number.MAX_SAFE_INTEGER)("expiresAtMs", expiresAtMs);
  return storedValueOf(value, { endMs: expiresAtMs, owner: undefined });
}
