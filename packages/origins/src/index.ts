export { lazyOrigin } from "./lazy-origin.ts";
export { directoryOrigin, type DirectoryOriginOptions, httpOrigin, s3Origin } from "./origins.ts";
export type { HttpOriginOptions, S3OriginOptions } from "./origin-options.ts";
