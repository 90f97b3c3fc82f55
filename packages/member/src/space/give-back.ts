/*
 * Returns unused blocks to the server, in as many messages as needed.
 */
import type { Extent } from "@holdfast/alloc-extent";
import { Command, EXTENTS_PER_MESSAGE, GiveExtentsRequest } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/** The blocks to return. */
export interface GivenBack {
  readonly extents: readonly Extent[];
  /** True if a write of this member may still land there. The server then quarantines the blocks. */
  readonly mayBeWritten: boolean;
}

/** Returns blocks to the server. @throws the error that ended the membership. */
export async function giveBack(
  link: Pick<ServerLink, "operation">,
  { extents, mayBeWritten }: GivenBack,
): Promise<void> {
  for (let from = 0; from < extents.length; from += EXTENTS_PER_MESSAGE) {
    const part = extents.slice(from, from + EXTENTS_PER_MESSAGE);
    await link.operation(Command.giveExtents, (operation) =>
      GiveExtentsRequest.encode({ ...operation, extents: part, mayBeWritten }),
    );
  }
}
