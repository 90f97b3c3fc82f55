/* What following needs of a member. */
import type { Logger, SharedFiles } from "@holdfast/environment";
import type { FollowReply, FollowRequest, LookReply, LookRequest } from "./follow-messages.ts";

/** The way to the server's feed. Each request is repeated at later servers until one answers. */
export interface FollowPorts {
  /** Without them, each look is a request. */
  readonly files?: SharedFiles | undefined;
  readonly log: Logger;
  /** True while the server is in this member. */
  isServing(): boolean;
  follow(request: FollowRequest): Promise<FollowReply>;
  look(request: LookRequest): Promise<LookReply>;
  unfollow(): Promise<void>;
}
