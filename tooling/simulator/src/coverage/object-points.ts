/* What objects and caches must have gone through sometimes. The load counts most points itself; members log the others. */

const COMMON = {
  "object-put": "an object was stored",
  "object-appended": "an object grew by an append",
  "object-deleted": "an object was deleted",
  "object-write-given-up": "a write was refused or cancelled, or its source failed",
  "object-store-dropped": "a store was dropped under a reader",
  "object-read-after-change": "an open object was read after its name had changed",
  "object-held-over-fail-over": "the same, at a later server than the one that opened it",
  "cache-read": "a range was read through the cache",
  "cache-read-cancelled": "a reader of the cache gave up",
  "cache-read-over-fail-over": "a read of the cache outlasted its server",
  "origin-failed": "the origin failed for a while",
  "fetches-counted": "all members read a new object at once, and its fetches were counted",
};

const RARE = {
  "object-damage-told": "a read named a damaged range",
  "digest-refuted": "the bytes of the origin contradicted their digest",
  "origin-hung": "the origin never answered",
  "origin-changed-under-reader": "a reader needed a range of a version that the origin no longer had",
  "fetcher-dead": "a process died in the middle of a fetch",
  "fetcher-paused": "a process was stopped in the middle of a fetch",
  "fetch-superseded": "a fetcher found its work done",
  "claim-lost": "a claim ended with the connection of its member",
  "cache-evicted": "the cache evicted bytes",
};

/** The points of objects and caches. */
export const OBJECT_POINTS: readonly { name: string; frequency: "common" | "rare"; what: string }[] = [
  ...Object.entries(COMMON).map(([name, what]) => ({ name, what, frequency: "common" as const })),
  ...Object.entries(RARE).map(([name, what]) => ({ name, what, frequency: "rare" as const })),
];

/** The point that a line of a log meets. */
export function objectPointOf({ event, reason }: Readonly<Record<string, unknown>>): string | undefined {
  if (event === "claim.ended") return `claim-${String(reason)}`;
  return event === "fetch.superseded" || event === "cache.evicted" ? event.replace(".", "-") : undefined;
}
