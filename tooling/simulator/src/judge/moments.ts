/*
 * Judges that a snapshot shows all keys as of one moment within its call.
 *
 * A value can be in force from the call of its write until some operation proves it replaced: a write, or a read of another value, that
 * began after the value had taken effect. These spans must have a common point for all keys. Values are unique, so only an absent key has
 * several spans. Times are positions in the history.
 */
import type { HistoryOperation } from "./history.ts";

/** A time between two positions, both included. */
export interface Span {
  readonly from: number;
  readonly until: number;
}

/** Explains why no moment of `call` has these values; undefined if one has. */
export function checkMoment(
  operations: readonly HistoryOperation[],
  call: Span,
  values: ReadonlyMap<string, string | undefined>,
): string | undefined {
  let common = [call];
  const bounds = [`the call lasted from ${call.from} to ${call.until}`];
  for (const [key, value] of values) {
    const own = operations.filter(({ k, outcome }) => k === key && outcome !== "fail");
    const spans = spansOf(own, value);
    const narrowed = common.flatMap((one) => spans.flatMap((other) => intersection(one, other)));
    if (textOf(narrowed) !== textOf(common)) bounds.push(`${key} was ${value ?? "absent"} ${textOf(spans)}`);
    if (narrowed.length === 0) return bounds.join("; ");
    common = narrowed;
  }
  return undefined;
}

/** When a key may have had a value: disjoint spans in rising order. */
function spansOf(operations: readonly HistoryOperation[], value: string | undefined): Span[] {
  const shows = ({ f, v, out }: HistoryOperation): boolean =>
    (f === "read" ? (out ?? undefined) : v) === value;
  const replacedAfter = (position: number): number =>
    firstReturn(operations.filter((operation) => operation.calledAt > position && !shows(operation)));
  const showing = operations.filter(shows);
  const spans = value === undefined ? [{ from: -1, until: replacedAfter(-1) }] : [];
  for (const { calledAt, returnedAt } of showing.filter(({ f }) => f !== "read")) {
    const until = replacedAfter(value === undefined ? returnedAt : firstReturn(showing));
    const last = spans.at(-1);
    if (last !== undefined && calledAt <= last.until) last.until = Math.max(last.until, until);
    else spans.push({ from: calledAt, until });
  }
  return spans;
}

function firstReturn(operations: readonly HistoryOperation[]): number {
  return operations.reduce((first, { returnedAt }) => Math.min(first, returnedAt), Infinity);
}

function intersection(one: Span, other: Span): Span[] {
  const [from, until] = [Math.max(one.from, other.from), Math.min(one.until, other.until)];
  return from <= until ? [{ from, until }] : [];
}

function textOf(spans: readonly Span[]): string {
  return spans.map(({ from, until }) => `from ${from} to ${until}`).join(" or ") || "at no time";
}
