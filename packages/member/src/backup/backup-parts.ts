import type { Logger } from "@holdfast/environment";
import type { Member } from "../member.ts";
import type { MemberObjects } from "../objects/member-objects.ts";

/** The member that writes or restores a backup. */
export interface BackupParts {
  readonly member: Member;
  readonly objects: MemberObjects;
  readonly log: Logger;
}
