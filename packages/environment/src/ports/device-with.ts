/* Wraps a device and overrides some of its methods. */
import { DONE } from "../concurrency/at-once.ts";
import type { BlockDevice } from "./ports.ts";

/** The methods that can be overridden. */
export type DeviceCalls = Pick<BlockDevice, "read" | "write" | "flush" | "checkName" | "close">;

/** `device`, with `calls` in place of its own methods. Everything else is forwarded to it. */
export function deviceWith(device: BlockDevice, calls: Partial<DeviceCalls>): BlockDevice {
  return {
    url: device.url,
    get sizeBytes() {
      return device.sizeBytes;
    },
    sectorBytes: device.sectorBytes,
    isLocal: device.isLocal,
    isAttached: device.isAttached ?? false,
    get outagesCount() {
      return device.outagesCount ?? 0;
    },
    get isBlocking() {
      return device.isBlocking ?? false;
    },
    get isCached() {
      return device.isCached ?? false;
    },
    // An overridden `read` must see every read.
    pageCache: calls.read === undefined ? device.pageCache : undefined,
    read: (offsetBytes, into) => device.read(offsetBytes, into),
    write: (offsetBytes, bytes, options) => device.write(offsetBytes, bytes, options),
    flush: () => device.flush(),
    checkName: () => device.checkName?.() ?? DONE,
    remeasure: () => device.remeasure?.() ?? Promise.resolve(),
    close: () => device.close(),
    ...calls,
  };
}

/** `device`, whose writes have this `cause`. */
export function deviceWithCause(device: BlockDevice, cause: string): BlockDevice {
  return deviceWith(device, {
    write: (offsetBytes, bytes, options) => device.write(offsetBytes, bytes, { ...options, cause }),
  });
}
