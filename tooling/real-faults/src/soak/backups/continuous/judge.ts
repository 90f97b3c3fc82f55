import type { Span, Writer } from "./writer.ts";
import type { Facts } from "./writes.ts";

/** @throws Error unless there is one instant in `allowed` at which each writer may have had its part of `found`. */
export function checkMoment(found: Facts, writers: readonly Writer[], allowed: Span): void {
  const foreign = [...found.keys()].filter(
    (name) => !writers.some((writer) => writer.partOf(found).has(name)),
  );
  if (foreign.length > 0) throw new Error(`the restore has facts of another database: ${foreign.join(", ")}`);
  const spans = writers.map((writer) => spansOf(writer, writer.partOf(found)));
  const common = spans.reduce(overlaps);
  if (common.length === 0) throw new Error(`the restore mixes moments: ${spans.map(describe).join("; ")}`);
  if (overlaps(common, [allowed]).length === 0)
    throw new Error(`the restore is the state of ${describe(common)}, and not of ${describe([allowed])}`);
}

function spansOf({ name, states }: Writer, found: Facts): readonly Span[] {
  const differences = states.map(({ facts }) =>
    [...new Set([...facts.keys(), ...found.keys()])].filter((fact) => facts.get(fact) !== found.get(fact)),
  );
  const [nearest = []] = differences.toSorted((a, b) => a.length - b.length);
  if (nearest.length > 0)
    throw new Error(
      `the restore is no state of ${name}: it differs from number ${differences.indexOf(nearest)} in ${nearest.join(", ")}`,
    );
  return states.filter((_, index) => differences[index]?.length === 0);
}

function overlaps(some: readonly Span[], others: readonly Span[]): readonly Span[] {
  return some
    .flatMap((a) =>
      others.map((b) => ({ fromMs: Math.max(a.fromMs, b.fromMs), untilMs: Math.min(a.untilMs, b.untilMs) })),
    )
    .filter(({ fromMs, untilMs }) => fromMs <= untilMs);
}

function describe(spans: readonly Span[]): string {
  return spans.map(({ fromMs, untilMs }) => `${fromMs} to ${untilMs}`).join(" or ");
}
