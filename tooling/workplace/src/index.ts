export { keepFileCallsInPool } from "./file-calls-in-pool.ts";
export { withGrowingWait } from "./growing-wait.ts";
export { HOLDFAST } from "./installed-module.ts";
export { needPrograms } from "./need-programs.ts";
export { newFolder } from "./new-folder.ts";
export { type Launch, Program } from "./program.ts";
export { keepDefaultTimes, useDefaultTimes } from "./times.ts";
export { unpackFixture } from "./unpack-fixture.ts";
export { withoutProgress } from "./without-progress.ts";
export {
  digestOf,
  errorOf,
  MemberProcess,
  type Result,
  type RunSettings,
  useWorkplace,
  VOLUME_BYTES,
  type Workplace,
} from "./workplace.ts";
