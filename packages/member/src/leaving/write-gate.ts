/*
 * Ends the writes of a member or of a reign: a closed gate lets no write through, whatever code is still running behind it.
 */
import { type BlockDevice, DeviceError, deviceWith, DONE } from "@holdfast/environment/internal";

/** Wraps a device whose writes can be ended for good. */
export class WriteGate {
  /** The device to write to. */
  readonly device: BlockDevice;
  readonly #inFlight: Set<Promise<void>> = new Set();
  #isClosed = false;

  constructor(device: BlockDevice) {
    const refuse = (offsetBytes: bigint, lengthBytes: number): Promise<void> => {
      const facts = { device: device.url, offsetBytes, lengthBytes };
      const message = `this member or server has ended, and no longer writes to ${device.url}`;
      return Promise.reject(new DeviceError("ERR_HOLDFAST_DEVICE_CLOSED", message, facts));
    };
    this.device = deviceWith(device, {
      write: (offsetBytes, bytes, options) =>
        this.#isClosed
          ? refuse(offsetBytes, bytes.length)
          : this.#follow(device.write(offsetBytes, bytes, options)),
      flush: () => (this.#isClosed ? refuse(0n, 0) : this.#follow(device.flush())),
    });
  }

  /** Resolves when the writes and flushes that are in flight now have succeeded or failed. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#inFlight);
  }

  /** Refuses all further writes, and resolves when the others have settled. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.settled();
  }

  #follow(request: Promise<void>): Promise<void> {
    if (request === DONE) return DONE;
    const forget = (): void => void this.#inFlight.delete(request);
    this.#inFlight.add(request);
    request.then(forget, forget);
    return request;
  }
}
