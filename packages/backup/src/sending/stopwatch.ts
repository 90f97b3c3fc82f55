import { nodeClock } from "@holdfast/platform-node";

/** Returns the milliseconds since this call. It reads both clocks, because the monotonic one stands still while the machine is suspended. */
export function stopwatch(): () => number {
  const [startMs, startWallMs] = [nodeClock.now(), nodeClock.wallMs()];
  return () => Math.max(nodeClock.now() - startMs, Math.abs(nodeClock.wallMs() - startWallMs));
}
