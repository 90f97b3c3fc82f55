import type { Format } from "@holdfast/wire-format";
import { CommitRecordBody, LimitedCommitRecordBody } from "./commit-record.ts";
import { HintBody, HintNote } from "./hint.ts";
import { SplitterMark } from "./term-slot.ts";

/** The structs of this package that are stored on a volume. They are part of its format hash. */
export const QUORUM_FORMATS: readonly Format[] = [
  SplitterMark,
  CommitRecordBody,
  LimitedCommitRecordBody,
  HintBody,
  HintNote,
];
