/* What served ranges must have gone through sometimes, as the members log it. */

/** The points of served ranges. */
export const SERVED_POINTS: readonly { name: string; frequency: "common" | "rare"; what: string }[] = [
  { name: "range-served", frequency: "common", what: "the server began to serve a range" },
  { name: "range-split", frequency: "common", what: "a range was split among its members" },
  { name: "split-crossed", frequency: "common", what: "an operation ended a split" },
  { name: "range-delegated", frequency: "rare", what: "a served range was delegated again" },
  {
    name: "shipped-write-found",
    frequency: "common",
    what: "a former server had executed a write that it never answered",
  },
  {
    name: "shipped-write-repeated",
    frequency: "common",
    what: "a write that a former server had not executed was done again",
  },
  {
    name: "operation-declined",
    frequency: "rare",
    what: "a server gave up an operation that it had begun",
  },
];

/** The point that a line of a log meets. */
export function servedPointOf({
  event,
  state,
  reason,
  wasExecuted,
}: Readonly<Record<string, unknown>>): string | undefined {
  if (event === "range.changed") return reason === "crossed" ? "split-crossed" : `range-${String(state)}`;
  if (event === "operation.resolved")
    return wasExecuted === true ? "shipped-write-found" : "shipped-write-repeated";
  return event === "operation.declined" ? "operation-declined" : undefined;
}
