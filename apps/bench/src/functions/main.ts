/*
 * The step of CI that fails when a put or a page by an index passes too many functions.
 */
import { FULL_SIZES } from "../sizes.ts";
import { countCall } from "./functions-suite.ts";
import { checkGrowth } from "./growth.ts";

/** The counts on two quiet cores of a Xeon at 2 GHz. A quicker machine counts fewer timers. */
const RECORDED_FUNCTIONS = [
  ["put", 560],
  ["index page", 470],
] as const;

for (const [call, recorded] of RECORDED_FUNCTIONS) {
  const { counts, limit, isAllowed } = await checkGrowth(recorded, () =>
    countCall(call, FULL_SIZES.functions),
  );
  process.stdout.write(
    `different functions of each ${call}: ${counts.join(", ")}; recorded ${recorded}, at most ${limit}\n`,
  );
  if (!isAllowed) process.exitCode = 1;
}
