export { formatDuration, parseDuration } from "./duration.ts";
export { FileError, NotFoundError, UsageError } from "./errors.ts";
export { isEncoded, KEY_ENCODINGS, type KeyEncoding, nameOfKey, parseKey } from "./key-encoding.ts";
export { cursorName, readCursorName, targetId } from "./replication-cursor-name.ts";
export { requirePosix } from "./require-posix.ts";
export {
  formatBlocks,
  formatSize,
  LIMIT_MAX,
  parseCacheSize,
  parseCount,
  parseIdentity,
  parseLimit,
  parseSize,
} from "./size.ts";
export { tableLines, tableOr, timeText } from "./text-table.ts";
export { isPlainZoneName } from "./time-zone.ts";
export { warningText } from "./warning-text.ts";
