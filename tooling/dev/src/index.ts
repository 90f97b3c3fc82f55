export { copyTypes } from "./copy-types.ts";
export { writePackageCode } from "./write-package.ts";
export { bundleProgram } from "./bundle-program.ts";
