export { writePackageCode } from "./write-package.ts";
