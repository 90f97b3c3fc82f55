/*
 * Refreshes the manifest while it has segments with many deletions.
 *
 * Compaction soon drops such deletions and the items that they hide. But a member that reads under cached locks is not told of a new
 * manifest, and would scan over them forever. So it refreshes when a scan meets them, and polls a few times after that and after flushing
 * them.
 */
import type { Cancel } from "@holdfast/environment";
import type { SegmentRef } from "@holdfast/segment";
import type { StorePorts } from "../ports/item-store-ports.ts";

/** A scan triggers a refresh if it meets a segment with at least this many deletions. */
const DELETIONS_MIN = 1000;

/** The minimum interval between refreshes, in milliseconds. */
const RENEWAL_MS = 1000;

/**
 * The interval between background polls for a newer manifest doubles up to this. Polling then stops, because a full
 * volume may never compact its deletions away.
 */
const PAUSE_MS_MAX = 16_000;

type Ports = Pick<StorePorts, "clock" | "manifest" | "refreshManifest">;

/** Polls for a newer manifest. */
export class ManifestRefresh {
  readonly #ports: Ports;
  #nextAt = 0;
  #cancel: Cancel | undefined;
  #hasEnded = false;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Called with each segment of a scan. If it has many deletions, refreshes the manifest for later scans. */
  walked({ tombstoneCount }: SegmentRef): void {
    if (tombstoneCount >= DELETIONS_MIN && this.#ports.clock.now() >= this.#nextAt) this.#look(RENEWAL_MS);
  }

  /** Called after a flush, which may have added segments with many deletions. */
  flushed(): void {
    this.#lookAfter(RENEWAL_MS);
  }

  /** Stops polling for a newer manifest. Called once the store has ended. */
  ended(): void {
    this.#hasEnded = true;
    this.#cancel?.();
  }

  #look(nextPauseMs: number): void {
    this.#nextAt = this.#ports.clock.now() + RENEWAL_MS;
    this.#ports.refreshManifest().then(
      () => this.#lookAfter(nextPauseMs),
      // A failed background refresh is ignored: calls that need the server or the manifest get the error themselves.
      () => {},
    );
  }

  #lookAfter(pauseMs: number): void {
    const { clock } = this.#ports;
    this.#cancel?.();
    this.#cancel = undefined;
    if (this.#hasEnded || pauseMs > PAUSE_MS_MAX || !this.#ports.manifest().view.hasWorkedOff()) return;
    this.#cancel = clock.at(clock.now() + pauseMs, () => this.#look(2 * pauseMs));
  }
}
