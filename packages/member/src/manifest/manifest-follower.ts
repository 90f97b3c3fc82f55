/*
 * The committed manifest as this member last saw it.
 *
 * The server names the root, and the member reads the changed nodes from the device. If a node was reused meanwhile, its hash does not
 * match and the member asks for a newer root. A second failure with the same root means damage.
 */
import { ManifestMirror, ManifestView } from "@holdfast/compaction";
import { type BlockDevice, type Clock, Mutex } from "@holdfast/environment";
import { BlockError, BlockRef } from "@holdfast/wire-format";
import { Command, EMPTY_BODY, ManifestReply, NodeStore } from "@holdfast/volume/internal";
import type { ServerLink } from "../link/server-link.ts";

/** Follows the manifest. */
export class ManifestFollower {
  /** The newest manifest seen. */
  current: { readonly version: bigint; readonly view: ManifestView } = {
    version: 0n,
    view: ManifestView.EMPTY,
  };
  /** The datasets whose writes are logged, as of {@link current} or later. */
  watched: ReadonlySet<bigint> = new Set();
  /** Called whenever {@link current} has changed. */
  onChange: (() => void) | undefined;
  readonly #link: Pick<ServerLink, "request" | "learnCut">;
  readonly #mirror: ManifestMirror;
  readonly #mutex: Mutex = new Mutex();

  constructor(
    { device, clock }: { readonly device: BlockDevice; readonly clock: Clock },
    fsid: bigint,
    link: Pick<ServerLink, "request" | "learnCut">,
  ) {
    this.#mirror = new ManifestMirror(new NodeStore(device, fsid), clock);
    this.#link = link;
  }

  /** Resolves when {@link current} has at least this version. Callers that wait for the same version share one read. */
  async reach(version: bigint): Promise<void> {
    await this.#mutex.run(async () => {
      if (this.current.version < version) await this.#follow();
    });
  }

  /**
   * Resolves when {@link current} is no older than the call.
   *
   * @throws {@link BlockError} when the committed manifest cannot be read.
   */
  refresh(): Promise<void> {
    return this.#mutex.run(() => this.#follow());
  }

  async #follow(): Promise<void> {
    let failed: bigint | undefined;
    for (;;) {
      const { cut, version, root, watched } = ManifestReply.decode(
        await this.#link.request(Command.manifest, EMPTY_BODY),
      );
      // The member learns the current cut (snapshot epoch) with each manifest. A lock grant waits for its manifest, so
      // no lock is used under a cut older than the grant (U8).
      this.#link.learnCut(cut);
      this.watched = new Set(watched);
      if (version === this.current.version) return;
      try {
        this.current = { version, view: await this.#mirror.follow(BlockRef.decode(root)) };
        this.onChange?.();
        return;
      } catch (error) {
        if (!(error instanceof BlockError) || failed === version) throw error;
        failed = version;
      }
    }
  }
}
