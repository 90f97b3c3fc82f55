/*
 * Uses the installed package under test runners, bundlers and web frameworks, each on a new machine.
 *
 *     npm run soak -- frameworks [NAME…]
 *
 * Ends with `N passed, N failed`; status 1 if any failed.
 */
import { runTrials } from "../run-trials.ts";
import { TRIALS, tryFramework } from "./trials.ts";

await runTrials(TRIALS, tryFramework);
