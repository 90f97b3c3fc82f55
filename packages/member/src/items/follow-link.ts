/* Connects a member's store to the feed of its server. */
import { type FollowPorts, FollowReply, FollowRequest, LookReply, LookRequest } from "@holdfast/item-store";
import { Command, EMPTY_BODY } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/** The ports for following, over a member's link. */
export function followLink(
  link: Pick<ServerLink, "request">,
  own: Pick<FollowPorts, "files" | "log" | "isServing">,
): FollowPorts {
  return {
    ...own,
    follow: async (request) =>
      FollowReply.decode(await link.request(Command.follow, FollowRequest.encode(request))),
    look: async (request) => LookReply.decode(await link.request(Command.look, LookRequest.encode(request))),
    unfollow: async () => void (await link.request(Command.unfollow, EMPTY_BODY)),
  };
}
