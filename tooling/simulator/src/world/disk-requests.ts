import type { Medium } from "./medium.ts";
import type { SimulatedProcess } from "./process.ts";
import type { SimulatedWorld } from "./world.ts";
import type { PendingWrite } from "./write-traps.ts";

/** The side of a disk that its devices and its page cache use. They cannot cause its faults. */
export interface DiskRequests {
  readonly world: SimulatedWorld;
  readonly medium: Medium;
  readonly sizeBytes: bigint;
  readonly isLocal: boolean;
  submit(write: PendingWrite): void;
  mayBlock(process: SimulatedProcess): boolean;
  writeNow(write: PendingWrite): void;
  tryRead(offset: number, into: Uint8Array): boolean;
  read(offset: number, into: Uint8Array): void;
  chanceOfError(operation: "read" | "write" | "flush", process: SimulatedProcess): boolean;
  latencyMs(lengthBytes: number, process: SimulatedProcess): number;
}
