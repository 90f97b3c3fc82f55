// @boundaries-ignore The settings of tests are no code of this package.
export { default } from "../../tooling/vitest/installed.config.ts";
