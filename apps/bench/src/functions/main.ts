/*
 * The step of CI that fails when a put passes too many functions.
 */
import { FULL_SIZES } from "../sizes.ts";
import { countWrite } from "./functions-suite.ts";
import { checkGrowth } from "./growth.ts";

/** The count of a put on two quiet cores of a Xeon at 2 GHz. A quicker machine counts fewer timers. */
const RECORDED_PUT_FUNCTIONS = 560;

const { counts, limit, isAllowed } = await checkGrowth(RECORDED_PUT_FUNCTIONS, () =>
  countWrite("put", FULL_SIZES.functions),
);
process.stdout.write(
  `different functions of a put: ${counts.join(", ")}; recorded ${RECORDED_PUT_FUNCTIONS}, at most ${limit}\n`,
);
process.exitCode = isAllowed ? 0 : 1;
