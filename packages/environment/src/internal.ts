/*
 * The entry point for the other packages of this repository. It also exports undocumented names, which any release may
 * change.
 */
export * from "./arguments/arguments.ts";
export { pooledCopy } from "./arguments/byte-pool.ts";
export { isMisspelling } from "./arguments/option-names.ts";
export * from "./arguments/options.ts";
export * from "./arrays/concat-bytes.ts";
export * from "./arrays/partition-point.ts";
export * from "./concurrency/at-once.ts";
export * from "./concurrency/cancellable.ts";
export * from "./concurrency/doubling-pause.ts";
export * from "./concurrency/gatherer.ts";
export * from "./concurrency/line.ts";
export * from "./concurrency/on-abort.ts";
export * from "./concurrency/semaphore.ts";
export * from "./concurrency/signal-within.ts";
export * from "./concurrency/waiting.ts";
export * from "./errors/device-fenced.ts";
export * from "./errors/error-class.ts";
export * from "./errors/holdfast-error.ts";
export * from "./errors/invalid-cursor.ts";
export * from "./errors/invariant.ts";
export * from "./errors/out-of-space.ts";
export * from "./errors/plain-error.ts";
export * from "./errors/unless-error.ts";
export type * from "./ports/block-extent.ts";
export { COPY_MARK, type CopyMark, copyMarkOf } from "./ports/copy-mark.ts";
export type * from "./ports/dataset-endpoint.ts";
export * from "./ports/device-with.ts";
export * from "./ports/fencing.ts";
export * from "./ports/log-limit.ts";
export * from "./ports/origin-headers.ts";
export * from "./ports/origin.ts";
export * from "./ports/ports.ts";
export * from "./privacy/file-modes.ts";
export * from "./privacy/secrets.ts";
export * from "./release.ts";
export * from "./runtime/any-realm.ts";
export * from "./runtime/defer.ts";
export { type Aborter, makeAborter, utf8, type Utf8, warnProgrammer } from "./runtime/web-globals.ts";
export * from "./text/hex-id.ts";
export * from "./text/encode-json.ts";
export * from "./text/shell-words.ts";
export * from "./text/visible-text.ts";
export * from "./units.ts";
export { elapsedOn } from "./ports/elapsed-on.ts";
export { deviceTroubleOf } from "./errors/device-trouble.ts";
