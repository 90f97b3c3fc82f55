/* New memory for each chunk of a fast stream keeps the garbage collector busier than the copying itself. */

/** An `allocate` for streams of objects. It hands the same memory out again whenever `isFree` says that the last chunk is done with. */
export function reusedMemory(isFree: () => boolean): (length: number) => Uint8Array {
  let memory: Uint8Array | undefined;
  return (length) => {
    if (memory === undefined || memory.length < length || !isFree()) memory = Buffer.allocUnsafe(length);
    return memory;
  };
}
