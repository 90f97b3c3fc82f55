/*
 * An object store as an origin.
 */
import {
  deferAsync,
  HoldfastError,
  integerIn,
  isRangeError,
  type Origin,
  type OriginEntry,
  OriginError,
  type OriginErrorCode,
  type OriginFacts,
} from "@holdfast/environment/internal";
import type { ListFolderOptions, ObjectStore, OpenObject } from "@holdfast/object-store";

const STORE_UNKNOWN = "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN";

const CODES: Readonly<Record<string, OriginErrorCode>> = {
  ERR_HOLDFAST_OBJECT_UNKNOWN: "ERR_HOLDFAST_ORIGIN_NOT_FOUND",
  ERR_HOLDFAST_OBJECT_VERSION: "ERR_HOLDFAST_ORIGIN_CHANGED",
  ERR_HOLDFAST_OBJECT_GONE: "ERR_HOLDFAST_ORIGIN_CHANGED",
  [STORE_UNKNOWN]: "ERR_HOLDFAST_ORIGIN_INVALID",
  // Another host may have the volume under this path.
  ERR_HOLDFAST_DEVICE_OPEN: "ERR_HOLDFAST_ORIGIN_DENIED",
  ERR_HOLDFAST_NOT_A_VOLUME: "ERR_HOLDFAST_ORIGIN_DENIED",
};

/**
 * @param origin - Names the store in errors.
 * @param onDropped - Called when the store turns out to be gone. A new store of its name needs a new handle.
 */
export function storeDriver(store: ObjectStore, origin: string, onDropped?: () => void): Origin {
  const failure = (error: unknown, name: string): unknown => {
    if (error instanceof HoldfastError && error.code === STORE_UNKNOWN) onDropped?.();
    return failureOf(error, { origin, name });
  };
  return {
    async describe(name, signal) {
      const info = await store.stat(name, { signal }).catch((error: unknown) => {
        // No object can have a name that the store refuses.
        if (isRangeError(error)) return undefined;
        throw failure(error, name);
      });
      if (info === undefined)
        throw new OriginError(
          "ERR_HOLDFAST_ORIGIN_NOT_FOUND",
          `${JSON.stringify(name)} at ${origin} was not found`,
          { origin, name },
        );
      const { size, version, sha256, contentType, headers, modifiedMs, reuse } = info;
      // The other cache does not report how long its copy stays fresh, so assume that it is stale.
      return { size, version, sha256, contentType, headers, modifiedMs, ...(reuse && { reuse, freshMs: 0 }) };
    },
    async *read(name, version, start, end, signal) {
      let object: OpenObject | undefined;
      await using _ = deferAsync(() => object?.close());
      try {
        object = await store.open(name, { version, signal });
        integerIn(start, object.size)("end", end);
        yield* object.stream({ start, end, signal });
      } catch (error) {
        throw failure(error, name);
      }
    },
    async *list(folder, signal, { withLeftOut = false } = {}) {
      const skipped: OriginEntry[] = [];
      const onLeftOut: ListFolderOptions["onLeftOut"] = ({ name, reason }) => {
        if (withLeftOut) skipped.push({ type: "object", name, size: 0, leftOut: reason });
      };
      try {
        // A partial listing must not be taken for a complete one.
        for await (const entry of store.listFolder(folder, { signal, cached: false, onLeftOut }))
          yield* [...skipped.splice(0), entry];
        yield* skipped;
      } catch (error) {
        throw failure(error, folder);
      }
    },
  };
}

/** Translates an error of the other volume. The original code would be mistaken for a failure of the cache's own volume. */
export function failureOf(cause: unknown, facts: OriginFacts & { readonly origin: string }): unknown {
  if (!(cause instanceof HoldfastError) || cause instanceof OriginError) return cause;
  const isLasting = cause.category === "corruption" || cause.category === "protocol";
  const code =
    CODES[cause.code] ?? (isLasting ? "ERR_HOLDFAST_ORIGIN_INVALID" : "ERR_HOLDFAST_ORIGIN_UNAVAILABLE");
  return new OriginError(code, `the origin ${facts.origin} failed: ${cause.message}`, facts, { cause });
}
