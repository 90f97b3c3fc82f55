/* The state behind a dataset, a view, a snapshot or a part of a transaction. */
import { isBytes, type MaybePromise, objectWith, sealedBytes } from "@holdfast/environment/internal";
import {
  type Bytes,
  type Change,
  checkChangeFields,
  checkLifetime,
  checkTextOrBytes,
  encodeChanges,
  isPermanent,
  type ItemsPort,
  type ReadPort,
} from "@holdfast/item-store/internal";
import { encodeWith } from "../values/codecs.ts";
import type { GatedCodec } from "../values/value-gate.ts";
import type { CallGuard, Guard } from "./guard.ts";

/** What the calls of a handle work with. */
export interface Handle<Port extends ReadPort = ItemsPort, Guarding extends CallGuard = Guard> {
  readonly port: Port;
  readonly guard: Guarding;
  /** Present for a view, which has text keys and decoded values. */
  readonly codec?: GatedCodec<unknown> | undefined;
}

/** The state of each dataset and view, for the calls that take one as an argument. */
export const HANDLES: WeakMap<object, Handle> = new WeakMap();

const checkObject = objectWith();

/** The bytes of a value that is written through a handle. `name` identifies the argument in error messages. */
export function encodeValue({ codec }: Pick<Handle, "codec">, value: unknown, name: string = "value"): Bytes {
  const encoded = codec === undefined ? value : encodeWith(codec, value);
  checkTextOrBytes(name, encoded);
  // The bytes of a codec are copied, because it may reuse its array for the next value.
  return codec !== undefined && isBytes(encoded) ? sealedBytes(name, encoded) : encoded;
}

/** A change as a program gives it. */
export interface GivenChange extends Omit<Change, "value"> {
  readonly value?: unknown;
  readonly dataset?: unknown;
}

/**
 * Checks and encodes the argument `changes` of a batch.
 * @param handleOf - Returns the handle that encodes a change. It gets the change's field `dataset`, and the change's name for errors.
 */
export function changesOf(
  changes: readonly GivenChange[],
  handleOf: (dataset: unknown, name: string) => Pick<Handle, "codec"> = () => ({}),
): Change[] {
  return encodeChanges(changes, (change, index) => {
    const name = `changes[${index}]`;
    checkObject(name, change);
    // The fields are read by name, because a spread would miss the getters of a class. A lost `value` would delete the key.
    const { dataset, key, value, expiresMs, expiresAtMs, ephemeral } = change;
    const handle = handleOf(dataset, name);
    checkTextOrBytes(`${name}.key`, key);
    if (!isPermanent(change)) checkLifetime(name, { expiresMs, expiresAtMs, ephemeral });
    const isAddressed = value === undefined && dataset !== undefined && HANDLES.has(Object(dataset));
    checkChangeFields(name, isAddressed ? { ...change, dataset: undefined } : change);
    const encoded = value === undefined ? undefined : encodeValue(handle, value, `${name}.value`);
    return { key, value: encoded, expiresMs, expiresAtMs, ephemeral };
  });
}

/** Begins an iteration, which may have to wait for its turn. An error, such as that of a wrong option, rejects the first `next`. */
export function stepsOf<T>(
  begin: () => MaybePromise<AsyncGenerator<T, void, void>>,
): AsyncGenerator<T, void, void> {
  try {
    const begun = begin();
    return begun instanceof Promise ? awaited(begun) : begun;
  } catch (error) {
    return awaited(Promise.reject(error));
  }
}

function awaited<T>(begun: Promise<AsyncGenerator<T, void, void>>): AsyncGenerator<T, void, void> {
  // The loop reports the error, and it may begin much later.
  void Promise.allSettled([begun]);
  return (async function* () {
    yield* await begun;
  })();
}
