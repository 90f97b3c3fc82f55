import { type BlockDevice, BLOCK_BYTES } from "@holdfast/environment";

/** A device over bytes in memory that nobody else changes. */
export function imageDevice(image: Uint8Array): BlockDevice {
  return {
    url: "memory:fuzz",
    sizeBytes: BigInt(image.length),
    sectorBytes: BLOCK_BYTES,
    isLocal: true,
    read: (offsetBytes, into) => {
      into.set(image.subarray(Number(offsetBytes), Number(offsetBytes) + into.length));
      return Promise.resolve();
    },
    write: (offsetBytes, bytes) => {
      image.set(bytes, Number(offsetBytes));
      return Promise.resolve();
    },
    flush: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}
