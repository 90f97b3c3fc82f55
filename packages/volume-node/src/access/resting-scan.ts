/*
 * A scan of a volume at rest, while writers may come. Its segments verify themselves, so it keeps its moment until their space is used again.
 * To delay that, it polls for a writer, also while its consumer pauses, and then has the segments spared like any long scan.
 */
import type { Cancel } from "@holdfast/environment";
import { clearInterval, setInterval, type Timer } from "@holdfast/environment/real-time";
import { type Entry, ScanExpiredError } from "@holdfast/item-store";
import { NoRestError } from "@holdfast/member";

/** What such a scan works with. */
export interface RestingScan {
  readonly pages: AsyncIterable<readonly Entry[]>;
  /** Rejects with {@link NoRestError} once a writer has come. */
  readonly confirm: () => Promise<void>;
  /** Becomes a member, and has the segments spared. Undefined if the writer has left again. */
  readonly spare: () => Promise<Cancel | undefined>;
}

/** A new server needs longer than this to replace a segment and to use its space again. */
const LOOK_EVERY_MS = 200;

/** @throws {@link NoRestError} only before the first page; later {@link ScanExpiredError}. */
export async function* restingPages(scan: RestingScan): AsyncGenerator<readonly Entry[], void, void> {
  let lookout: Lookout | undefined;
  try {
    for await (const page of scan.pages) {
      lookout ??= new Lookout(scan);
      yield page;
      await lookout.look();
    }
  } catch (cause) {
    throw lookout !== undefined && cause instanceof NoRestError ? new ScanExpiredError({ cause }) : cause;
  } finally {
    lookout?.end();
  }
}

/** Its failures only leave the segments unprotected: the scan detects a failed device itself, and a process that cannot join may continue to read. */
class Lookout {
  readonly #scan: RestingScan;
  readonly #timer: Timer;
  #looking: Promise<void> | undefined;
  #sparing: Promise<Cancel | undefined> | undefined;
  #isEnded = false;

  constructor(scan: RestingScan) {
    this.#scan = scan;
    this.#timer = setInterval(() => void this.look(), LOOK_EVERY_MS).unref();
  }

  /** Resolves before the process has joined, which may take long. */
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
