/*
 * Makes a renewal of the terms cancellable until it writes the super block. After that it runs to completion, because a half-renewed
 * volume cannot be opened.
 *
 * Before that write, a renewal reads, waits, and takes a ticket, so that one process renews at a time. Once the signal has aborted, its
 * waits end at once and its next read fails. But it finishes taking a ticket, and gives the ticket back: otherwise others would wait
 * for this process as long as it lives.
 */
import {
  type BlockDevice,
  blockOffset,
  type Cancel,
  checkLive,
  type Clock,
  deviceWith,
  onAbort,
} from "@holdfast/environment/internal";
import { HINTS_BLOCK, SUPER_BLOCK } from "@holdfast/volume/internal";

/** The ports that a renewal uses. */
export interface TermRenewalPorts {
  readonly device: BlockDevice;
  readonly clock: Clock;
}

/** The name of the operation, for the error. */
const RENEWING = "renewing the terms";

/** Wraps the ports for one renewal that ends with a {@link CancelledError} when `signal` aborts early enough. */
export function cancellable({ device, clock }: TermRenewalPorts, signal: AbortSignal): TermRenewalPorts {
  let stage: "looking" | "taking-ticket" | "writing" = "looking";
  return {
    device: deviceWith(device, {
      read: async (offsetBytes, into) => {
        const mayEnd = stage === "looking" || (stage === "taking-ticket" && !isOfTickets(offsetBytes));
        if (mayEnd) checkLive(signal, RENEWING);
        await device.read(offsetBytes, into);
      },
      write: async (offsetBytes, bytes, options) => {
        const next = isOfTickets(offsetBytes) ? "taking-ticket" : "writing";
        if (stage !== "writing" && stage !== next) {
          checkLive(signal, RENEWING);
          stage = next;
        }
        await device.write(offsetBytes, bytes, options);
      },
    }),
    clock: { ...clock, at: (deadlineMs, action) => alarm(deadlineMs, action) },
  };

  function alarm(deadlineMs: number, action: () => void): Cancel {
    let cancelTimer = clock.at(deadlineMs, fire);
    const unwatch = onAbort(signal, () => {
      if (stage !== "looking") return;
      cancelTimer();
      cancelTimer = clock.at(clock.now(), fire);
    });
    return () => {
      unwatch();
      cancelTimer();
    };

    function fire(): void {
      unwatch();
      action();
    }
  }
}

/** Tickets lie between the super block and the hints. */
function isOfTickets(offsetBytes: bigint): boolean {
  return offsetBytes > blockOffset(SUPER_BLOCK) && offsetBytes < blockOffset(HINTS_BLOCK);
}
