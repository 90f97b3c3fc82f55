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
  { name: "range-followed", frequency: "common", what: "a member began to follow its server" },
  { name: "feed-file-opened", frequency: "common", what: "a follower opened the server's file" },
  { name: "feed-of-other-kernel", frequency: "common", what: "a follower did not find that file" },
  { name: "feed-wrapped", frequency: "common", what: "a feed's file began a new lap" },
  { name: "feed-write-failed", frequency: "rare", what: "a feed's file could not be written" },
  { name: "feed-over", frequency: "common", what: "a follower had fallen behind, or its feed had ended" },
];

/** The point that a line of a log meets. */
export function servedPointOf({
  event,
  state,
  reason,
  wasExecuted,
}: Readonly<Record<string, unknown>>): string | undefined {
  if (event === "range.changed") return reason === "crossed" ? "split-crossed" : `range-${String(state)}`;
  if (event === "follow.began") return "range-followed";
  if (event === "follow.ended") return reason === "over" ? "feed-over" : undefined;
  if (event === "operation.resolved")
    return wasExecuted === true ? "shipped-write-found" : "shipped-write-repeated";
  return event === "operation.declined" ? "operation-declined" : undefined;
}
