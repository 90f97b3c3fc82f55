/* The context through which the parts of a member reach each other. */
import type { BlockDevice } from "@holdfast/environment/internal";
import type { ItemStore } from "@holdfast/sharing";
import type { Patience, QuorumRegion } from "@holdfast/quorum/internal";
import type { SharedListener } from "@holdfast/server/internal";
import type { MemberTiming, SuperBlock, VolumeGeometry } from "@holdfast/volume/internal";
import type { StallWatch } from "../guards/stall-watch.ts";
import type { ServerLink } from "../link/server-link.ts";
import type { OpenMemberOptions } from "./member-options.ts";
import type { Reign } from "../voter/reign.ts";

/**
 * The shared state of a member's parts. `link`, `reign` and `store` are created after some of their users, which must not read them in a
 * constructor.
 */
export interface PartsContext {
  /** The caller's options, with the member's own device, clock and log. */
  readonly options: OpenMemberOptions;
  /** The caller's device, without the watch over writes. */
  readonly ownDevice: BlockDevice;
  readonly rid: bigint;
  readonly timing: MemberTiming;
  readonly superBlock: SuperBlock;
  readonly geometry: VolumeGeometry;
  readonly region: QuorumRegion;
  readonly patience: Patience;
  readonly stalls: Pick<StallWatch, "slowWritesCount">;
  /** Where this member listens; undefined when it does not vote. */
  readonly listener: SharedListener | undefined;
  readonly link: ServerLink;
  /** Undefined when this member does not vote. */
  readonly reign: Reign | undefined;
  /** Undefined until the member has joined. */
  readonly store: ItemStore | undefined;
}
