/*
 * Notices that the device is lost for good: the storage has cut this host off, or the file was deleted or replaced. Many writers outlast a
 * failed write, such as the voter with its hints; none of them must outlast this one.
 */
import {
  type BlockDevice,
  DeviceError,
  deviceWith,
  DONE,
  isDeviceFenced,
} from "@holdfast/environment/internal";

/** Wraps a device. `onLost` is called for each request that fails in this way, before its caller learns of it. */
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
    // Reads fail too. A file with a page cache is local, where they do not, and a wrapped `read` would take that cache away.
    ...(device.pageCache === undefined && {
      read: (offsetBytes: bigint, into: Uint8Array) => watched(device.read(offsetBytes, into)),
    }),
  });
}

function isReplaced(error: unknown): error is DeviceError {
  return error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_REPLACED";
}
