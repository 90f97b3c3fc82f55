/*
 * Transactions whose bodies wait, and call a helper that uses the database. During each run a rival request writes a key that the body has
 * read, so only a run that has its turn can commit.
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as fc from "fast-check";
import type { Items } from "../../src/index.ts";
import type { Call } from "./call.ts";
import { outsideRequests } from "./outside-requests.ts";
import { DATASETS } from "./world.ts";

/** They share the lock of the other calls' keys, and sort before all that those read. */
const [HOT, NEAR, BEYOND] = ["k1", "k2", "k3"] as const;

type Use = (items: Items<string>) => Promise<unknown>;

let count = 0;

const fresh = (): string => String((count += 1000));

const RIVALS: Readonly<Record<string, Use>> = {
  puts: (items) => Promise.all([items.put(HOT, fresh()), items.put(NEAR, fresh())]),
  batch: (items) => items.batch([HOT, NEAR].map((key) => ({ key, value: fresh() }))),
  increments: (items) => Promise.all([items.increment(HOT), items.increment(NEAR)]),
  transaction: (items) => items.transaction((own) => Promise.all([own.increment(HOT), own.increment(NEAR)])),
};

const HELPERS: Readonly<Record<string, Use>> = {
  get: (items) => items.getMany([HOT, NEAR]),
  put: (items) => items.put(NEAR, fresh()),
  increment: (items) => items.increment(NEAR),
  deleteRange: (items) => items.deleteRange({ prefix: NEAR }),
  copy: (items) => items.transaction(async (own) => own.put(NEAR, (await own.get(HOT)) ?? "0")),
  count: (items) => items.transaction(async (own) => own.put(NEAR, `${await own.count({ prefix: HOT })}`)),
};

/** The waits of seven runs, each longer than the turn that the run can have. */
const OUTLASTING_MS = [10, 70, 130, 250, 480, 900, 1200];

export function anyContendedCall(): fc.Arbitrary<Call> {
  return fc
    .record({
      part: fc.constantFrom(...DATASETS),
      rival: fc.constantFrom(...Object.entries(RIVALS)),
      helper: fc.constantFrom(...Object.entries(HELPERS)),
      scans: fc.boolean(),
      waitMs: fc.integer({ min: 0, max: 40 }),
      firstWaitsMs: fc.oneof({ weight: 24, arbitrary: fc.constant([]) }, fc.constant(OUTLASTING_MS)),
      text: fc.nat(9).map(String),
    })
    .map(({ part, rival: [rivalName, rival], helper: [helperName, helper], ...body }) => ({
      part,
      isWrite: true,
      isAwaited: true,
      make({ items: { [part]: items } }) {
        const rivals = outsideRequests(() => rival(items));
        const waitsMs = [...body.firstWaitsMs];
        const committed = items.transaction(async (own) => {
          const [found] = await own.getMany(["ka", HOT]);
          if (body.scans) for (const prefix of [HOT, BEYOND]) await own.count({ prefix });
          await rivals.arrive();
          await sleep(waitsMs.shift() ?? body.waitMs);
          await helper(items);
          own.put("ka", body.text);
          return found?.[0];
        });
        return committed.finally(rivals.end);
      },
      apply(model) {
        const found = model.get("ka");
        model.set("ka", body.text);
        return found?.[0];
      },
      toString: () =>
        `${part}.transaction(rival ${rivalName}, helper ${helperName}, ${JSON.stringify(body)})`,
    }));
}
