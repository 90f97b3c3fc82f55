/* What a volume records of the places from which it is sent. */
import { expect, test } from "vitest";
import { homeAfter } from "../src/backup/home.ts";

const HOME = { address: "s3://bucket/app/", everyMs: 1000, places: ["web", "worker"] };

const offer = (place: string, more: object = {}) => ({ target: "", everyMs: 0, place, ...more });

test.each([
  ["a command in another container neither ends the backup nor binds it there", [offer("cron")], HOME],
  [
    "a command beside a known sender is of the same disk",
    [offer("web"), offer("cron")],
    { ...HOME, places: ["web", "worker", "cron"] },
  ],
  [
    "a clone that is given an address forgets the places of its original",
    [offer("staging", { wholeAddress: "s3://bucket/staging/", everyMs: 50 })],
    { address: "s3://bucket/staging/", everyMs: 50, places: ["staging"] },
  ],
  [
    "the address stays while one process still has it",
    [
      offer("web", { wholeAddress: "s3://new/" }),
      offer("worker", { wholeAddress: HOME.address, everyMs: 1000 }),
    ],
    HOME,
  ],
])("%s", (_, offers, home) => {
  expect(homeAfter(HOME, offers)).toEqual(home);
});
