/*
 * Slows background work down to the pace of the merges.
 *
 * When level 0 is full, flushes wait for a merge, and soon all writers do. Work that can wait pauses earlier, and so leaves them the room.
 */
import { cancellable, sleep } from "@holdfast/environment/internal";
import type { StorePorts } from "../ports/store-ports.ts";

/** By default a server defers merges up to 12 sources of level 0, and lets flushes wait at 20. A flush under way adds about two. */
const SOURCES_MAX = 16;

/** A member is not told of a new manifest, so it asks at this interval. */
const LOOK_MS = 25;

/** After this time the merges are taken to lack space, or to lose against another load. */
const WAIT_MS_MAX = 5000;

type Ports = Pick<StorePorts, "clock" | "manifest" | "refreshManifest">;

/** The pauses of one store's background work. */
export class MergePace {
  readonly #ports: Ports;
  #lookedMs = Number.NEGATIVE_INFINITY;
  /** The end of the pauses for the present crowding of level 0. */
  #untilMs: number | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Resolves when level 0 has room to spare, or waiting for that has proved vain. */
  async awaitRoom(signal: AbortSignal | undefined): Promise<void> {
    const { clock } = this.#ports;
    while (await this.#isCrowded(signal)) {
      this.#untilMs ??= clock.now() + WAIT_MS_MAX;
      if (clock.now() >= this.#untilMs) return;
      await sleep(clock, LOOK_MS, signal);
    }
    this.#untilMs = undefined;
  }

  async #isCrowded(signal: AbortSignal | undefined): Promise<boolean> {
    const ports = this.#ports;
    if (ports.clock.now() - this.#lookedMs >= LOOK_MS) {
      this.#lookedMs = ports.clock.now();
      await cancellable(ports.refreshManifest(), signal, "the wait");
    }
    return (ports.manifest().view.levelZero?.sources.length ?? 0) >= SOURCES_MAX;
  }
}
