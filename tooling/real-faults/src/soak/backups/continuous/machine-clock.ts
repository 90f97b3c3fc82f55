/* Moves both clocks of this process. Load it before Holdfast, which keeps the functions that it finds. */
const [wallMs, monotonicMs] = [Date.now, performance.now.bind(performance)];
const lead = { wallMs: 0, monotonicMs: 0 };
Date.now = (): number => wallMs() + lead.wallMs;
performance.now = (): number => monotonicMs() + lead.monotonicMs;

/** The wall clock is `aheadMs` ahead of the real one, and the monotonic clock gains `passedMs`. */
export type ClockMove = Readonly<Record<"aheadMs" | "passedMs", number>>;

export function moveClocks({ aheadMs, passedMs }: ClockMove): void {
  lead.wallMs = aheadMs;
  lead.monotonicMs += passedMs;
}
