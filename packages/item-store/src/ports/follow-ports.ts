/* The port through which a follower reaches the server's feed. */
import type { Logger, SharedFiles } from "@holdfast/environment";
import type { FollowReply, FollowRequest, LookReply, LookRequest } from "./follow-messages.ts";

/** Access to the server's feed. After a fail-over, each request is repeated until a server answers. */
export interface FollowPorts {
  /** Shared files from which to read the feed. Without them, each read of the feed is a request to the server. */
  readonly files?: SharedFiles | undefined;
  readonly log: Logger;
  /** True while this member is the server. */
  isServing(): boolean;
  follow(request: FollowRequest): Promise<FollowReply>;
  look(request: LookRequest): Promise<LookReply>;
  unfollow(): Promise<void>;
}
