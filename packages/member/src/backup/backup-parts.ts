import type { Logger, SignalOptions } from "@holdfast/environment";
import type { ObjectStoreInfo } from "@holdfast/object-store";
import type { StatusReply, VolumeStatfs } from "@holdfast/volume";
import type { Monitoring } from "../status/monitoring.ts";
import type { ServerDirectory } from "../items/server-directory.ts";
import type { EndpointMember, VolumeEndpoint } from "@holdfast/volume-endpoint/internal";
import type { MemberObjects } from "../stores/member-objects.ts";
import type { BackupLink } from "./backup-link.ts";

/** The part of a member's interface that a backup uses. */
export interface BackupMember extends EndpointMember {
  readonly rid: bigint;
  readonly label: string;
  readonly monitoring: Pick<Monitoring, "backedUp">;
  endpoint(): Promise<VolumeEndpoint>;
  objectStores(options?: SignalOptions): Promise<readonly ObjectStoreInfo[]>;
  statfs(options?: SignalOptions): Promise<VolumeStatfs>;
  status(options?: SignalOptions): Promise<StatusReply>;
}

/** The member that writes or restores a backup. */
export interface BackupParts<Member extends BackupMember = BackupMember> {
  readonly member: Member;
  readonly objects: MemberObjects;
  readonly directory: Pick<ServerDirectory, "promote">;
  readonly continuous: BackupLink;
  readonly log: Logger;
}
