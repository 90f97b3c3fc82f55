/*
 * Slows background work, such as the build of an index, down to the pace of compaction.
 *
 * When level 0 is full, flushes wait for a merge, and soon all writers do. Background work pauses earlier, and so leaves
 * the remaining room in level 0 to the other writers.
 */
import { cancellable, sleep } from "@holdfast/environment/internal";
import type { StorePorts } from "../ports/item-store-ports.ts";

/**
 * Background work pauses when level 0 has this many sorted runs. By default a server defers merges up to 12 runs, and
 * makes flushes wait at 20. A flush under way adds about two.
 */
const SOURCES_MAX = 16;

/** A member is not told of a new manifest, so it polls at this interval. */
const POLL_MS = 25;

/** The longest pause. After it, compaction is assumed to lack space or to be outpaced by other writers, so waiting would not help. */
const WAIT_MS_MAX = 5000;

type Ports = Pick<StorePorts, "clock" | "manifest" | "refreshManifest">;

/** The pauses of one store's background work. */
export class MergePace {
  readonly #ports: Ports;
  #polledMs = Number.NEGATIVE_INFINITY;
  /** When the current pause of background work ends at the latest. It is reset once level 0 has room again. */
  #untilMs: number | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Resolves when level 0 has room to spare, or when it has been crowded for `WAIT_MS_MAX`. */
  async awaitRoom(signal: AbortSignal | undefined): Promise<void> {
    const { clock } = this.#ports;
    while (await this.#isCrowded(signal)) {
      this.#untilMs ??= clock.now() + WAIT_MS_MAX;
      if (clock.now() >= this.#untilMs) return;
      await sleep(clock, POLL_MS, signal);
    }
    this.#untilMs = undefined;
  }

  async #isCrowded(signal: AbortSignal | undefined): Promise<boolean> {
    const ports = this.#ports;
    if (ports.clock.now() - this.#polledMs >= POLL_MS) {
      this.#polledMs = ports.clock.now();
      await cancellable(ports.refreshManifest(), signal, "the wait");
    }
    return ports.manifest().view.levelZero.sources.length >= SOURCES_MAX;
  }
}
