import type { SharedFiles } from "@holdfast/environment";

/** The shared files of one kernel, in memory. */
export class MemorySharedFiles implements SharedFiles {
  readonly named: Map<string, { bytes: Uint8Array }> = new Map();
  /** The files that are not discarded. */
  openCount = 0;
  readCount = 0;
  isFull = false;
  onWrite: () => void = () => {};
  /** What the next read finds in place of the file. */
  #earlier: Uint8Array | undefined;
  #newest: { bytes: Uint8Array } | undefined;
  #fileCount = 0;

  /** Later writes reach the newest file after its next read, as those of a process on another processor may. */
  delayWrites(): void {
    this.#earlier = this.#newest?.bytes.slice();
  }

  create(sizeBytes: number): ReturnType<SharedFiles["create"]> {
    const [name, content] = [String((this.#fileCount += 1)), { bytes: new Uint8Array(sizeBytes) }];
    this.named.set(name, content);
    this.#newest = content;
    this.openCount += 1;
    return {
      name,
      write: (offset, bytes) => {
        if (this.isFull) throw new Error("no space left");
        content.bytes.set(bytes, offset);
        this.onWrite();
      },
      hide: () => void this.named.delete(name),
      discard: () => {
        content.bytes = new Uint8Array(0);
        this.named.delete(name);
        this.openCount -= 1;
      },
    };
  }

  open(name: string): ReturnType<SharedFiles["open"]> {
    const content = this.named.get(name);
    const read = (offset: number, into: Uint8Array, length: number): boolean => {
      const found = (this.#earlier ?? content?.bytes)?.subarray(offset, offset + length) ?? [];
      this.#earlier = undefined;
      this.readCount += 1;
      into.set(found);
      return found.length === length;
    };
    return content && { read, close: () => {} };
  }
}
