export { copyTypes } from "./copy-types.ts";
export { writePackageCode } from "./module/bundle.ts";
export { bundleProgram } from "./bundle-program.ts";
export { deadLinks } from "./page-links.ts";
export { writeReadme } from "./release/linked-pages.ts";
export { isTemporaryClone, packedRootFiles, unlinkUnpacked } from "./release/root-pages.ts";
