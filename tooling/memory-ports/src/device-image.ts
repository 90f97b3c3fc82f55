const PART_BYTES = 64 * 1024;
const ZEROS = new Uint8Array(PART_BYTES);

/** The content of a device at one moment. Most of a test's device is zeros, and copies of it take no memory for those. */
export class DeviceImage {
  readonly #sizeBytes: number;
  readonly #parts: Map<number, Uint8Array> = new Map();

  constructor(bytes: Uint8Array) {
    this.#sizeBytes = bytes.length;
    for (let at = 0; at < bytes.length; at += PART_BYTES) {
      const part = bytes.subarray(at, at + PART_BYTES);
      if (Buffer.compare(part, ZEROS) !== 0) this.#parts.set(at, new Uint8Array(part));
    }
  }

  /** The content in new memory, for the `bytes` of a device. */
  copy(): Uint8Array {
    const bytes = new Uint8Array(new SharedArrayBuffer(this.#sizeBytes));
    for (const [at, part] of this.#parts) bytes.set(part, at);
    return bytes;
  }
}
