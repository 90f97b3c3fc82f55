import type { SessionIdentity } from "@holdfast/net-reliable";
import { MESSAGE_FORMAT_HASH } from "./formats.ts";
import type { SuperBlock } from "./super-block.ts";

/** The identity that members must share to open a session: the volume, its key, and the message formats. */
export function sessionIdentityOf({ fsid, key }: Pick<SuperBlock, "fsid" | "key">): SessionIdentity {
  return { fsid, key, formatHash: MESSAGE_FORMAT_HASH };
}
