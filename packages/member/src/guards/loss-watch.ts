/*
 * Notices that the device is lost for good: the storage has cut this host off, or the file was deleted or replaced. Many writers tolerate
 * a failed write, as the voter does with its hints, but none may continue after this kind of failure.
 */
import {
  type BlockDevice,
  DeviceError,
  deviceWith,
  DONE,
  isDeviceFenced,
} from "@holdfast/environment/internal";

/** Wraps a device. If a request fails because this host is fenced or the file is gone, `onLost` is called before the caller sees the error. */
export function withLossWatch(device: BlockDevice, onLost: (error: Error) => void): BlockDevice {
  const notice = (error: unknown): void => {
    if (isReplaced(error) || isDeviceFenced(error)) onLost(error);
  };
  const watched = (request: Promise<void>): Promise<void> => {
    if (request !== DONE) request.catch(notice);
    return request;
  };
  return deviceWith(device, {
    write: (offsetBytes, bytes, options) => watched(device.write(offsetBytes, bytes, options)),
    flush: () => watched(device.flush()),
    checkName: () => watched(device.checkName?.() ?? DONE),
    // Watch reads too, except on a file with a page cache: local reads do not fail in this way, and wrapping `read` would disable that
    // cache.
    ...(device.pageCache === undefined && {
      read: (offsetBytes: bigint, into: Uint8Array) => watched(device.read(offsetBytes, into)),
    }),
  });
}

function isReplaced(error: unknown): error is DeviceError {
  return error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_REPLACED";
}
