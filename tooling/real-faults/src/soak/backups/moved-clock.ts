/* Moves the wall clock of this process and of those that it starts. Load it before Holdfast, which keeps the `Date.now` that it finds. */
const VARIABLE = "DRILL_DAY";

export const DAY_MS = 86_400_000;

const { now } = Date;
let day = Number(process.env[VARIABLE] ?? 0);
Date.now = (): number => now() + day * DAY_MS;

/** The days that the clock is ahead. */
export function today(): number {
  return day;
}

export function moveTo(newDay: number): void {
  day = newDay;
  process.env[VARIABLE] = String(day);
}
