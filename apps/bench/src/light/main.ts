/*
 * The step of CI that fails when a small service wakes too often. Unlike processor time, wakes hardly depend on the machine.
 */
import { installPackage, moduleBeside } from "@holdfast/real-faults";
import { checkGrowth } from "../functions/growth.ts";
import { withDirectory } from "../scratch.ts";
import { RARE_LOAD, withFolderService } from "./service.ts";

/** Wakes a second of four processes that make 20 calls a second together, with Node.js 26 on Linux. */
const RECORDED_WAKES = 70;

/** The members rest by then. A slow machine may need longer, so further attempts measure the following periods. */
const PERIOD = { fromMs: 20_000, durationMs: 10_000 };

const { counts, limit, isAllowed } = await withDirectory(async (directory) => {
  const module = moduleBeside(await installPackage(directory));
  return await withFolderService({ ...RARE_LOAD, store: "holdfast", module }, (service) =>
    checkGrowth(RECORDED_WAKES, async () => Math.round((await service.measure(PERIOD)).wakesPerSecond), 1),
  );
});
process.stdout.write(
  `wakes a second of a small service: ${counts.join(", ")}; recorded ${RECORDED_WAKES}, at most ${limit}\n`,
);
process.exitCode = isAllowed ? 0 : 1;
