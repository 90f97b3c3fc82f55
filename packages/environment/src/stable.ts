/* The undocumented names that the standalone packages need. They depend on this package by a range, so these names keep their types and behaviour. */
export {
  bigintIn,
  checkBoolean,
  checkBytes,
  checkFields,
  checkFunction,
  checkLive,
  checkOptions,
  checkSignal,
  checkText,
  copyBytes,
  described,
  integerIn,
  keepOutcome,
  numberIn,
  objectWith,
  oneOf,
  outOfRange,
  secretly,
  sizeUpTo,
  textUpTo,
  U64_MAX,
  wrongType,
} from "./arguments/arguments.ts";
export { isMisspelling } from "./arguments/option-names.ts";
export { checkUnknownFields } from "./arguments/options.ts";
export { concatBytes } from "./arrays/concat-bytes.ts";
export { partitionPoint } from "./arrays/partition-point.ts";
export { after, DONE } from "./concurrency/at-once.ts";
export { doubledPause, doublingPause } from "./concurrency/doubling-pause.ts";
export { onAbort, unlessAborted } from "./concurrency/on-abort.ts";
export { signalWithin } from "./concurrency/signal-within.ts";
export { fencedError, isDeviceFenced } from "./errors/device-fenced.ts";
export { firstCause } from "./errors/holdfast-error.ts";
export { isOutOfSpace } from "./errors/out-of-space.ts";
export { fromPlain, type PlainError, toPlain } from "./errors/plain-error.ts";
export { unlessError, unlessThrown } from "./errors/unless-error.ts";
export { COPY_MARK, type CopyMark, copyMarkOf } from "./ports/copy-mark.ts";
export { deviceWith } from "./ports/device-with.ts";
export { BOOTLESS_NAMESPACE, isBootless, isTraceable, UNKNOWN_PROCESS } from "./ports/fencing.ts";
export { LogLimit } from "./ports/log-limit.ts";
export { VOLUME_MODE, warnOfOpenKey } from "./privacy/file-modes.ts";
export { HIDDEN, mayHavePassword, withoutKey } from "./privacy/secrets.ts";
export { codeOf, hasCode, messageOf } from "./runtime/any-realm.ts";
export { defer, deferAsync } from "./runtime/defer.ts";
export { type Aborter, makeAborter, warnProgrammer } from "./runtime/web-globals.ts";
export { hexId } from "./text/hex-id.ts";
export { pathOperand, quoteForShell } from "./text/shell-words.ts";
export { MIB } from "./units.ts";
