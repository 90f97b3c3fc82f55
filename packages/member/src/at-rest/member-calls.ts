import type { Member } from "../wiring/member.ts";

/** The calls of a member that a reader answers, or refuses with a rejected promise. */
export type MemberCalls = Pick<
  Member,
  | Write
  | "rid"
  | "fsid"
  | "label"
  | "ending"
  | "mayStillWrite"
  | "olderProcesses"
  | "namedLocks"
  | "dataset"
  | "datasets"
  | "datasetInfos"
  | "objects"
  | "objectStores"
  | "space"
  | "status"
  | "statfs"
  | "report"
  | "close"
> & { readonly catalog: Pick<Member["catalog"], "port" | "createPort"> };

/** The calls that a reader refuses. */
export type Write =
  | "createDataset"
  | "renameDataset"
  | "destroyDataset"
  | "transaction"
  | "batch"
  | "snapshot"
  | "dropObjectStore"
  | "endpoint"
  | "tune"
  | "fence";
