import {
  cancellable,
  checkLive,
  checkText,
  integerIn,
  type Origin,
  ORIGIN_ADDRESS_BYTES_MAX,
  outOfRange,
} from "@holdfast/environment/internal";

const CALL = "the request to the origin";

/**
 * An origin that is opened at its first call, and again after a failure to open or a `close`. It checks the arguments of each call and
 * reports cancellation, so that drivers need not.
 *
 * @param open - Opens the origin. Its signal aborts when the origin is closed.
 */
export function lazyOrigin(
  address: string | undefined,
  open: (signal: AbortSignal) => Promise<Origin>,
): Required<Origin> {
  if (Buffer.byteLength(address ?? "") > ORIGIN_ADDRESS_BYTES_MAX)
    throw new RangeError(`the address of an origin must have at most ${ORIGIN_ADDRESS_BYTES_MAX} bytes`);
  let opening: { readonly origin: Promise<Origin>; readonly closing: AbortController } | undefined;

  function opened(signal: AbortSignal): Promise<Origin> {
    checkLive(signal, CALL);
    if (opening === undefined) {
      const closing = new AbortController();
      const origin = open(closing.signal).catch((error: unknown) => {
        if (opening?.closing === closing) opening = undefined;
        throw error;
      });
      opening = { origin, closing };
    }
    return cancellable(opening.origin, signal, CALL);
  }

  return {
    address,
    async describe(name, signal, onProgress) {
      checkText("name", name);
      try {
        return await (await opened(signal)).describe(name, signal, onProgress);
      } catch (error) {
        checkLive(signal, CALL);
        throw error;
      }
    },
    async *read(name, version, start, end, signal) {
      checkText("name", name);
      checkText("version", version);
      integerIn(0, Number.MAX_SAFE_INTEGER)("start", start);
      integerIn(start, Number.MAX_SAFE_INTEGER)("end", end);
      const origin = await opened(signal);
      if (start < end) yield* untilCancelled(origin.read(name, version, start, end, signal), signal);
    },
    async *list(folder, signal, options) {
      checkText("folder", folder);
      if (folder !== "" && !folder.endsWith("/")) throw outOfRange("folder", '"" or end with "/"', folder);
      const origin = await opened(signal);
      if (origin.list !== undefined) yield* untilCancelled(origin.list(folder, signal, options), signal);
    },
    async close() {
      const last = opening;
      opening = undefined;
      last?.closing.abort();
      // A failure to open was reported to the calls that waited for it.
      const origin = await last?.origin.catch(() => undefined);
      await origin?.close?.();
    },
  };
}

async function* untilCancelled<T>(values: AsyncIterable<T>, signal: AbortSignal): AsyncIterable<T> {
  try {
    for await (const value of values) {
      checkLive(signal, CALL);
      yield value;
    }
  } catch (error) {
    checkLive(signal, CALL);
    throw error;
  }
}
