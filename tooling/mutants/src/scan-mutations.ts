import type { Edit, Mutation } from "./mutation.ts";

const SCANS = "packages/item-store/src/scans";
const ROUTED = "packages/sharing/src/scans";
const LOCK_SERVER = "packages/lock-server/src/lock-server.ts";

const UNSPARED: Edit = {
  file: "packages/server/src/space/sparing-service.ts",
  text: "request?.extents ?? []",
  replacement: "[]",
};

/** The rules that make a scan one moment, broken. */
export const SCAN_MUTATIONS: readonly Mutation[] = [
  {
    rule: "scan-locks-together",
    omission: "a scan takes its locks one after the other, and a moment under each",
    edits: [
      {
        file: `${ROUTED}/paged-scan.ts`,
        text: "const { items, walk, release } = await (scan.readView === undefined",
        replacement: `const { first, last } = runOf(scan.range);
          if (last > first && limit === Infinity) {
            const reach = leadingKeys(scan, 1);
            yield* scanPages(sources, { ...scan, range: reach });
            yield* scanPages(sources, { ...scan, range: rest(scan.range, scan.isReverse ? reach.start : reach.end, scan.isReverse) });
            return;
          }
          const { items, walk, release } = await (scan.readView === undefined`,
      },
    ],
  },
  {
    rule: "writer-revokes-spans",
    omission: "WRITE is granted while another member holds a span over the range",
    edits: [{ file: LOCK_SERVER, text: "!this.#clearSpans(lock, first.rid, effects)", replacement: "false" }],
  },
  {
    rule: "span-avoids-writers",
    omission: "a span is granted while another member holds WRITE under it",
    edits: [{ file: LOCK_SERVER, text: "obstacles.length === 0", replacement: "true" }],
  },
  {
    rule: "span-caches-nothing",
    omission: "a scan caches a range that it has read under a span",
    edits: [{ file: `${SCANS}/walk.ts`, text: "!this.#hasOwnLock(part)", replacement: "false" }],
  },
  {
    rule: "lost-span-ends-caching",
    omission: "a scan caches what it has captured under a span that is lost since",
    edits: [
      {
        file: "packages/sharing/src/store/item-store.ts",
        text: "this.#parts.cache.refuseRunningReads();",
        replacement: "",
      },
    ],
  },
  {
    rule: "scan-keeps-time",
    omission: "a scan judges each item by the time at which it comes to it",
    edits: [
      {
        file: `${SCANS}/read-view.ts`,
        text: "endMs <= nowMs",
        replacement: "endMs <= this.sources.lifetimes.nowMs",
      },
    ],
  },
  {
    rule: "scan-keeps-owners",
    omission: "a scan asks about an owner when it comes to the owner's item",
    edits: [{ file: `${SCANS}/read-view.ts`, text: "census.hasEnded(owner)", replacement: "undefined" }],
  },
  {
    rule: "long-scan-knows-owners",
    omission: "a scan of several pages takes every owner for alive",
    edits: [
      { file: `${ROUTED}/read-view-taker.ts`, text: "!readView.mayHaveOwners(range)", replacement: "true" },
    ],
  },
  {
    rule: "scan-keeps-moment",
    omission: "a scan goes on in a later moment after its segments have lost their space",
    edits: [
      {
        file: `${ROUTED}/paged-scan.ts`,
        text: "if (walk !== undefined) yield* walk.pages(missing, pageItemsMax);",
        replacement: `let left = rest(scan.range, items.at(-1)?.key, scan.isReverse);
          try {
            for await (const result of walk?.pages(missing, pageItemsMax) ?? []) {
              left = rest(scan.range, result.at(-1)?.key, scan.isReverse);
              yield result;
            }
          } catch {
            yield* scanPages(sources, { ...scan, range: left });
          }`,
      },
      // Otherwise only a full volume would lead there.
      UNSPARED,
    ],
  },
  {
    rule: "scan-is-spared",
    omission: "the server hands out the blocks of a running scan like any others",
    edits: [UNSPARED],
  },
  {
    rule: "spared-is-reported",
    omission: "a new server does not learn which blocks a running scan reads",
    edits: [
      {
        file: "packages/member/src/link/server-link.ts",
        text: "spared !== undefined",
        replacement: "false",
      },
    ],
  },
];
