/*
 * Fetches the manifest anew while it has segments with many deletions.
 *
 * Compaction drops them soon, with what they hide, but a member that reads under locks it has cached hears of no new manifest by
 * itself, and would walk over them for ever. So it looks when a scan meets them, and a few times after that and after each flush of them.
 */
import type { Cancel } from "@holdfast/environment";
import type { SegmentRef } from "@holdfast/segment";
import type { StorePorts } from "../ports/store-ports.ts";

/** Deletions in one segment that are worth a look at the manifest. */
const DELETIONS_MIN = 1000;

/** Time between two looks, in milliseconds. */
const RENEWAL_MS = 1000;

/** The pause between looks that no scan has asked for doubles up to this. Then they end: a full volume may keep its deletions. */
const PAUSE_MS_MAX = 16_000;

type Ports = Pick<StorePorts, "clock" | "manifest" | "refreshManifest">;

/** Looks for a newer manifest now and then. */
export class ManifestRenewal {
  readonly #ports: Ports;
  #nextAt = 0;
  #cancel: Cancel | undefined;
  #hasEnded = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** These segments are walked over: a later walk may find a newer manifest. */
  walked(refs: readonly SegmentRef[]): void {
    const { clock } = this.#ports;
    if (refs.some(({ tombstoneCount }) => tombstoneCount >= DELETIONS_MIN) && clock.now() >= this.#nextAt)
      this.#look(RENEWAL_MS);
  }

  /** The manifest has new segments of this member. */
  flushed(): void {
    this.#lookAfter(RENEWAL_MS);
  }

  /** Ends the looks, once the store has ended. */
  ended(): void {
    this.#hasEnded = true;
    this.#cancel?.();
  }

  #look(nextPauseMs: number): void {
    this.#nextAt = this.#ports.clock.now() + RENEWAL_MS;
    this.#ports.refreshManifest().then(
      () => this.#lookAfter(nextPauseMs),
      // A background refresh: calls that need the server or the manifest get the error themselves.
      () => {},
    );
  }

  #lookAfter(pauseMs: number): void {
    const { clock } = this.#ports;
    this.#cancel?.();
    this.#cancel = undefined;
    if (this.#hasEnded || pauseMs > PAUSE_MS_MAX || this.#ports.manifest().view.hasWorkedOff?.() !== true)
      return;
    this.#cancel = clock.at(clock.now() + pauseMs, () => this.#look(2 * pauseMs));
  }
}
