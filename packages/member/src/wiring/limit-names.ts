/*
 * Checks the field names of a member's limits before they are merged with their defaults. After that, a misspelt name
 * would be ignored silently.
 */
import { checkUnknownFields } from "@holdfast/environment/internal";
import { DEFAULT_COMPACTOR_LIMITS } from "@holdfast/server/internal";
import { DEFAULT_FILL_LIMITS } from "@holdfast/caches/internal";
import type { OpenMemberOptions } from "./member-options.ts";

type Limits = Required<Pick<OpenMemberOptions, Extract<keyof OpenMemberOptions, `${string}Limits`>>>;

/** The known names. The type forces an entry for each option whose name ends in "Limits", and for each of its fields. */
const KNOWN: { readonly [Option in keyof Limits]: Record<keyof Limits[Option], unknown> } = {
  storeLimits: {
    cacheBytes: true,
    readCacheBytesMax: true,
    blockCacheBytesMax: true,
    textHeapBytesMax: true,
    cachePool: true,
    journalHalfBlocksMax: true,
    transactionBlocksMax: true,
    valueBytesMax: true,
    memtableBytesMax: true,
    writeBudget: true,
    queueBytesMax: true,
    feedBytes: true,
    onFailed: true,
  },
  objectLimits: { extentBytesMax: true, writeBytes: true, inlineBytesMax: true, grantBlocksMax: true },
  receiveLimits: { segmentBlocks: true, segmentsPerStage: true },
  fillLimits: DEFAULT_FILL_LIMITS,
  compactorLimits: DEFAULT_COMPACTOR_LIMITS,
};

/** @throws TypeError for an unknown field. */
export function checkLimitNames(options: OpenMemberOptions): void {
  for (const [name, known] of Object.entries(KNOWN))
    checkUnknownFields(name, Object(Reflect.get(options, name)), known);
}
