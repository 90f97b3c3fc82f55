/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { type Call, contentOf, discard, isPartial, partOf } from "./body.ts";
export { cacheDirectives } from "./cache-directives.ts";
export { Failures } from "./failures.ts";
export { hubName, withWholeRevision } from "./hub.ts";
export { lazyOrigin } from "./lazy-origin.ts";
export { staysInside } from "./names.ts";
export { directoryOrigin, HTTP_ORIGIN_OPTIONS, httpOrigin, s3Origin, s3SettingsOf } from "./origins.ts";
export type { HttpOriginOptions, S3OriginOptions } from "./origin-options.ts";
export { pause } from "./pause.ts";
export { ask, type Sending } from "./s3/ask.ts";
export { ForeignDocumentError } from "./s3/documents.ts";
export { entriesOf, type Folder, pagesOf } from "./s3/listing.ts";
export type { S3Settings } from "./s3/s3-driver.ts";
export { isWebPage, type SdkError } from "./s3/s3-failures.ts";
export { askForConsistency, isDirectoryBucket, listsInOrder, openClient, type S3Client } from "./s3/sdk.ts";
export { type Payload, withTransfer } from "./s3/transfer.ts";
