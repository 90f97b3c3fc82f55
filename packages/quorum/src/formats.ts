import type { Format } from "@holdfast/wire-format";
import { CommitRecordBody, LimitedCommitRecordBody } from "./commit-record.ts";
import { ElectionHeader } from "./election-header.ts";
import { HintBody, HintNote } from "./hint.ts";
import { SplitterMark } from "./term-slot.ts";

/** The struct of a device that holds an election alone; no part of a volume. */
export const ELECTION_FORMATS: readonly Format[] = [ElectionHeader];

/** The structs of this package that are stored on a volume. They are part of its format hash. */
export const QUORUM_FORMATS: readonly Format[] = [
  SplitterMark,
  CommitRecordBody,
  LimitedCommitRecordBody,
  HintBody,
  HintNote,
];
