/*
 * The first record of a term: the adopted state, with the grants of the former server set aside and one spare
 * extent taken for the new one. No tree is touched, since nothing may be written before this record is committed.
 */
import { type BlockExtent, HoldfastError } from "@holdfast/environment";
import type { CommitRecord } from "@holdfast/quorum";
import {
  fenceRemedy,
  orphansAfter,
  ORPHANS_MAX,
  type ProcessRecord,
  RELEASE,
  type VolumeState,
  withoutBlocks,
} from "@holdfast/volume/internal";

/** No spare extent is reserved for a new server. */
export class NoSpareError extends HoldfastError<"ERR_HOLDFAST_NO_SPARE", { readonly term: bigint }> {
  static override readonly name: string = "NoSpareError";

  /** @param remedy - The action that an operator can take. */
  constructor(term: bigint, remedy: string = fenceRemedy()) {
    super(
      "ERR_HOLDFAST_NO_SPARE",
      "fenced",
      `no extent is set aside for the server of term ${term}: too many servers died before their second commit; ${remedy}`,
      { term },
    );
  }
}

/** The server that opens a term. */
export interface OpeningServer {
  readonly term: bigint;
  readonly process: ProcessRecord;
  readonly fenceTag?: string | undefined;
  /** Blocks that it takes if there is no spare (borrowing.ts). */
  readonly loan?: readonly BlockExtent[] | undefined;
  /** The volume, for the error. */
  readonly url?: string;
}

/**
 * The state that the opening commit of a term records.
 *
 * @throws {@link NoSpareError} `ERR_HOLDFAST_NO_SPARE` when no spare extent is left.
 */
export function openingState(
  adopted: VolumeState,
  former: Pick<CommitRecord, "writer" | "term">,
  { term, process, fenceTag = "", loan = [], url }: OpeningServer,
): VolumeState {
  const [taken, ...spares] = adopted.spares;
  const metadataGrants = taken === undefined ? loan : [taken];
  const orphans = withoutBlocks(orphansAfter(adopted, former), loan);
  if (metadataGrants.length === 0 || orphans.length > ORPHANS_MAX)
    throw new NoSpareError(term, fenceRemedy(url));
  return {
    ...adopted,
    server: process,
    serverFenceTag: fenceTag,
    release: RELEASE,
    isResigned: false,
    metadataGrants,
    spares,
    orphans,
  };
}
