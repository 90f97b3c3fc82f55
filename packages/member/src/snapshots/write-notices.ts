/*
 * Tells the server which datasets this member writes, so that a continuous backup knows which ones to snapshot. One notice is sent
 * per dataset and cut (a volume-wide number that each snapshot raises).
 *
 * The member waits until the server has its notices before it answers `enterCut` or records segments. So the server knows every
 * dataset written before a snapshot, even if the member has since released its lock.
 */
import { type Clock, sleep } from "@holdfast/environment";
import { DATASET_ZONE, datasetOf } from "@holdfast/item-store/internal";
import { BackupCommand, OperationRefusedError, WriteNotice } from "@holdfast/volume/internal";
import type { Key } from "@holdfast/wire-format";
import type { ServerLink } from "../link/server-link.ts";

/** The zone and the dataset at the start of a key. */
const PREFIX_BYTES = 9;

/** The delay before a notice is retried because the session was full. */
const RETRY_MS = 100;

/** The notices of one member. */
export class WriteNotices {
  readonly #link: Pick<ServerLink, "request">;
  readonly #clock: Clock;
  readonly #reported: Set<bigint> = new Set();
  readonly #pending: Set<Promise<void>> = new Set();
  /** The prefix of the previous write, as a fast path: most writes go to the same dataset. */
  readonly #lastPrefix: Uint8Array = new Uint8Array(PREFIX_BYTES);
  #cut = 0;

  constructor(link: Pick<ServerLink, "request">, clock: Clock) {
    this.#link = link;
    this.#clock = clock;
  }

  /** Notes the write of a key. */
  note(key: Key, cut: number): void {
    let sameBytes = 0;
    while (sameBytes < PREFIX_BYTES && key[sameBytes] === this.#lastPrefix[sameBytes]) sameBytes += 1;
    if ((sameBytes === PREFIX_BYTES && cut === this.#cut) || key[0] !== DATASET_ZONE) return;
    if (cut !== this.#cut) this.#reported.clear();
    this.#cut = cut;
    this.#lastPrefix.set(key.subarray(0, PREFIX_BYTES));
    const dataset = datasetOf(key);
    if (this.#reported.has(dataset)) return;
    this.#reported.add(dataset);
    const sent = this.#send({ dataset, cut }).finally(() => this.#pending.delete(sent));
    this.#pending.add(sent);
  }

  /** Resolves when the notices so far have arrived, or the membership is over. */
  arrived(): Promise<unknown> {
    return Promise.all(this.#pending);
  }

  async #send(notice: WriteNotice): Promise<void> {
    for (;;) {
      try {
        return void (await this.#link.request(BackupCommand.written, WriteNotice.encode(notice)));
      } catch (error) {
        // Any other error is the end of the membership. After an eviction, the server counts all datasets as written.
        if (!(error instanceof OperationRefusedError)) return;
      }
      await sleep(this.#clock, RETRY_MS);
    }
  }
}
