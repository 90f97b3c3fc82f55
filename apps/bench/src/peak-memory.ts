import { readFileSync } from "node:fs";

/** The most memory that this process has had. Linux only: `maxRSS` would start at the size of the parent. */
export function peakBytes(): number {
  return 1024 * Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1]);
}
