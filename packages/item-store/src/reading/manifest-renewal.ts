/*
 * Fetches the manifest anew when a scan has walked over many deletions.
 *
 * Compaction drops them soon, with what they hide, but a member that reads under locks it has cached hears of no new manifest by
 * itself, and would walk over them for ever.
 */
import type { SegmentRef } from "@holdfast/segment";
import type { StorePorts } from "../ports/store-ports.ts";

/** Deletions in one segment that are worth a look at the manifest. */
const DELETIONS_MIN = 1000;

/** Time between two looks, in milliseconds. */
const RENEWAL_MS = 1000;

/** Looks for a newer manifest now and then. */
export class ManifestRenewal {
  readonly #ports: Pick<StorePorts, "clock" | "refreshManifest">;
  #nextAt = 0;

  constructor(ports: Pick<StorePorts, "clock" | "refreshManifest">) {
    this.#ports = ports;
  }

  /** These segments are walked over: a later walk may find a newer manifest. */
  walked(refs: readonly SegmentRef[]): void {
    const { clock } = this.#ports;
    if (!refs.some(({ tombstoneCount }) => tombstoneCount >= DELETIONS_MIN) || clock.now() < this.#nextAt)
      return;
    this.#nextAt = clock.now() + RENEWAL_MS;
    this.#ports.refreshManifest().then(
      () => {},
      // A background refresh: calls that need the server or the manifest get the error themselves.
      () => {},
    );
  }
}
