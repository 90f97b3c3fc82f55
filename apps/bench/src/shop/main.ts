/*
 * The step of CI that fails when locks change hands in the shop. A writer that gives up a lock has its segment committed, so the
 * server's commits count the costly hand-overs. An argument names another built clone to check.
 */
import { installPackage, moduleBeside } from "@holdfast/real-faults";
import { withDirectory } from "../scratch.ts";
import { FULL_SIZES } from "../sizes.ts";
import { commandIn } from "./choices.ts";
import { countCommits } from "./commits.ts";
import { withShop } from "./shop.ts";

/** Each process has then read and written every dataset. */
const WARM_UP_COUNT = 40;
const REQUESTS_COUNT = 100;

/** Served datasets need about 2 commits for these requests. Locks that change hands need about 35. */
const COMMITS_MAX = 12;

const checkout = process.argv[2];
const commitsCount = await withDirectory(async (directory) => {
  const command = checkout === undefined ? await installPackage(directory) : commandIn(checkout);
  return await withDirectory((location) =>
    withShop(
      { ...FULL_SIZES.shop, store: "holdfast", module: moduleBeside(command), location },
      async (shop) => {
        const count = async (): Promise<number | undefined> => {
          await shop.play(WARM_UP_COUNT);
          const counted = await countCommits(command, location);
          await shop.play(REQUESTS_COUNT);
          return await counted();
        };
        // A busy machine may cause one election.
        return (await count()) ?? (await count());
      },
    ),
  );
});
if (commitsCount === undefined) throw new Error("the shop's server changed during both attempts");
process.stdout.write(
  `commits in ${REQUESTS_COUNT} requests to the shop: ${commitsCount}; at most ${COMMITS_MAX}\n`,
);
process.exitCode = commitsCount <= COMMITS_MAX ? 0 : 1;
