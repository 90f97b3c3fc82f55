/*
 * A scan of a volume at rest, during which a writer may open the volume. Segments are verified on reading, so the scan keeps its
 * point-in-time view until their blocks are reused. To delay that, it polls for a writer, even while its consumer pauses, and then asks
 * the server to spare the segments, as any long scan does.
 */
import { type Cancel, defer } from "@holdfast/environment/internal";
import { clearInterval, setInterval, type Timer } from "@holdfast/environment/real-time";
import { type Entry, ScanExpiredError } from "@holdfast/item-store";
import { NoRestError } from "@holdfast/member";

/** The inputs of {@link pagesAtRest}. */
export interface ScanAtRest {
  readonly pages: AsyncIterable<readonly Entry[]>;
  /** Rejects with {@link NoRestError} once a writer has opened the volume. */
  readonly confirm: () => Promise<void>;
  /** Joins the volume, and asks the server to spare the scan's segments. Undefined if the writer has left again. */
  readonly spare: () => Promise<Cancel | undefined>;
}

/** The polling interval. A new server needs longer than this to replace a segment and reuse its blocks. */
const LOOK_EVERY_MS = 200;

/** @throws {@link NoRestError} only before the first page; later {@link ScanExpiredError}. */
export async function* pagesAtRest(scan: ScanAtRest): AsyncGenerator<readonly Entry[], void, void> {
  let poll: WriterPoll | undefined;
  using _ = defer(() => poll?.end());
  try {
    for await (const page of scan.pages) {
      poll ??= new WriterPoll(scan);
      yield page;
      await poll.look();
    }
  } catch (cause) {
    throw poll !== undefined && cause instanceof NoRestError ? new ScanExpiredError({}, { cause }) : cause;
  }
}

/**
 * Polls for a writer during a scan. Failures are ignored, since they only leave the segments unprotected: the scan detects a failed
 * device itself, and a process that cannot join may continue to read.
 */
class WriterPoll {
  readonly #scan: ScanAtRest;
  readonly #timer: Timer;
  #looking: Promise<void> | undefined;
  #sparing: Promise<Cancel | undefined> | undefined;
  #isEnded = false;

  constructor(scan: ScanAtRest) {
    this.#scan = scan;
    this.#timer = setInterval(() => void this.look(), LOOK_EVERY_MS).unref();
  }

  /** Checks for a writer once. If there is one, it starts joining but does not wait for that, which may take long. */
  look(): Promise<void> | undefined {
    if (this.#sparing !== undefined) return undefined;
    return (this.#looking ??= this.#scan
      .confirm()
      .catch((error: unknown) => {
        if (error instanceof NoRestError && !this.#isEnded)
          this.#sparing = this.#spare().catch(() => undefined);
      })
      .finally(() => (this.#looking = undefined)));
  }

  end(): void {
    this.#isEnded = true;
    clearInterval(this.#timer);
    void this.#sparing?.then((release) => release?.());
  }

  async #spare(): Promise<Cancel | undefined> {
    const release = await this.#scan.spare();
    if (release === undefined) this.#sparing = undefined;
    return release;
  }
}
