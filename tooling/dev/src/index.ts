export { writePackageTypes } from "./copy-types.ts";
export { writePackageCode } from "./module/bundle.ts";
export { bundleProgram } from "./bundle-program.ts";
export { deadLinks } from "./page-links.ts";
export { writeReadme } from "./release/linked-pages.ts";
export { installedLibraries, installLibraries } from "./installed-libraries.ts";
export { bundledLibraries } from "./module/bundled-libraries.ts";
export { contentProblems } from "./release/packed-contents.ts";
export { isTemporaryClone, packedRootFiles, rewritePages, unlinkUnpacked } from "./release/root-pages.ts";
