/* The membership behind a side: it begins with the first call, and ends when it is idle or lost. */
import { ClosedError, type VolumeEndpoint, VolumeEndpointError } from "@holdfast/member";
import { printWarning } from "../cli/output.ts";
import { openVolume, type Volume } from "../open-volume.ts";
import { noticeLog } from "../notices.ts";
import type { VolumeSide } from "./side-address.ts";

/** A volume that no call has used for so long is closed, so that its disk can be taken away. */
const IDLE_MS = 60_000;

/** The longest wait for the volume's server. */
const OPEN_MS = 60_000;

/** How this process is a member of a side. */
export interface MembershipOptions {
  /** Where it listens. */
  readonly listen?: string | undefined;
  /** Told what the user should know; by default standard error is. */
  readonly warn?: ((message: string) => void) | undefined;
}

interface Opened {
  readonly volume: Volume;
  readonly endpoint: VolumeEndpoint;
  /** Aborts when the membership has ended by itself. */
  readonly lost: AbortSignal;
}

/** Runs calls on the endpoint of an open volume. */
export class SideMembership {
  readonly #side: VolumeSide;
  readonly #listen: string | undefined;
  readonly #warn: (message: string) => void;
  readonly #ending: AbortController = new AbortController();
  #opening: Promise<Opened> | undefined;
  #leaving: Promise<void> = Promise.resolve();
  #callsCount = 0;
  #idle: NodeJS.Timeout | undefined;

  constructor(side: VolumeSide, { listen, warn }: MembershipOptions) {
    this.#side = side;
    this.#listen = listen;
    this.#warn = warn ?? ((message) => printWarning(false, message));
  }

  async use<T>(call: (endpoint: VolumeEndpoint) => Promise<T>): Promise<T> {
    let opened: Opened | undefined;
    try {
      opened = await this.#enter();
      return await call(opened.endpoint);
    } catch (error) {
      throw this.#explained(error, opened);
    } finally {
      this.#exit();
    }
  }

  async *iterate<T>(call: (endpoint: VolumeEndpoint) => AsyncIterable<T>): AsyncGenerator<T> {
    let opened: Opened | undefined;
    try {
      opened = await this.#enter();
      yield* call(opened.endpoint);
    } catch (error) {
      throw this.#explained(error, opened);
    } finally {
      this.#exit();
    }
  }

  async close(): Promise<void> {
    this.#ending.abort(new ClosedError());
    this.#leave();
    await this.#leaving;
  }

  async #enter(): Promise<Opened> {
    this.#callsCount += 1;
    clearTimeout(this.#idle);
    this.#ending.signal.throwIfAborted();
    const opening = (this.#opening ??= this.#open());
    try {
      return await opening;
    } catch (error) {
      if (this.#opening === opening) this.#opening = undefined;
      throw error;
    }
  }

  #exit(): void {
    this.#callsCount -= 1;
    if (this.#callsCount === 0 && this.#opening !== undefined)
      this.#idle = setTimeout(() => this.#leave(), IDLE_MS);
  }

  async #open(): Promise<Opened> {
    await this.#leaving;
    const { url, root, stores } = this.#side;
    const loss = new AbortController();
    const volume = await openVolume(url, {
      ...(this.#listen === undefined ? {} : { listen: this.#listen }),
      log: noticeLog(url, this.#warn),
      openTimeoutMs: OPEN_MS,
      signal: this.#ending.signal,
      onLost: (error) => {
        loss.abort(error);
        this.#leave();
      },
    });
    try {
      return {
        volume,
        endpoint: await volume.endpoint({ url, dataset: root || undefined, stores }),
        lost: loss.signal,
      };
    } catch (error) {
      await volume.close();
      throw error;
    }
  }

  #leave(): void {
    const opening = this.#opening;
    this.#opening = undefined;
    clearTimeout(this.#idle);
    // The calls that waited for a failed opening have reported it.
    if (opening !== undefined)
      this.#leaving = opening.then(
        (opened) => this.#close(opened),
        () => {},
      );
  }

  async #close({ volume, endpoint, lost }: Opened): Promise<void> {
    await endpoint.close();
    await volume.close().catch((error: unknown) => {
      // All that was received is committed, so the run has not failed.
      if (!lost.aborted) this.#warn(`cannot leave ${this.#side.url} in order: ${String(error)}`);
    });
  }

  /** The runner repeats a call that failed with its membership. */
  #explained(error: unknown, opened: Opened | undefined): unknown {
    if (opened?.lost.aborted !== true) return error;
    const message = `this process is no member of ${this.#side.url} any more: ${String(opened.lost.reason)}`;
    return new VolumeEndpointError("ERR_HOLDFAST_REPLICA_INTERRUPTED", message, { cause: error });
  }
}
