/* Tells each server which blocks this member's long scans read (docs/internals/protocols/scans.md). */
import { coveringExtents } from "@holdfast/alloc-extent/internal";
import type { BlockExtent } from "@holdfast/environment";
import {
  SPARE_BLOCKS_COMMAND,
  SpareBlocksReply,
  SpareBlocksRequest,
  SPARED_EXTENTS_MAX,
} from "@holdfast/volume/internal";
import type { ManifestFollower } from "./manifest-follower.ts";
import type { ServerLink } from "../link/server-link.ts";

/** The spared blocks of one member. */
export class SparedBlocks {
  readonly #link: Pick<ServerLink, "request">;
  readonly #manifest: Pick<ManifestFollower, "reach">;
  #request: SpareBlocksRequest = { version: 0, extents: [] };

  constructor(link: Pick<ServerLink, "request">, manifest: Pick<ManifestFollower, "reach">) {
    this.#link = link;
    this.#manifest = manifest;
  }

  /** See `StorePorts.spareBlocks`. */
  async replace(extents: readonly BlockExtent[]): Promise<void> {
    const version = this.#request.version + 1;
    this.#request = { version, extents: coveringExtents(extents, SPARED_EXTENTS_MAX) };
    const reply = await this.#link.request(SPARE_BLOCKS_COMMAND, SpareBlocksRequest.encode(this.#request));
    await this.#manifest.reach(SpareBlocksReply.decode(reply).manifestVersion);
  }

  /** The request for a new server; undefined if no scan needs one. */
  report(): Uint8Array | undefined {
    return this.#request.extents.length === 0 ? undefined : SpareBlocksRequest.encode(this.#request);
  }
}
