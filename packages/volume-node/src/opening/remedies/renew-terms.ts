/*
 * When the terms are used up, the next process that opens the volume renews them, so that use alone never stops a volume. This needs
 * proof that no other member can have the volume open: each has closed it cleanly, or its process on this host is gone. The same
 * applies to a volume without a spare.
 */
import { CancelledError, HoldfastError, type Logger, SILENT_LOGGER, sleep } from "@holdfast/environment";
import { TermsExhaustedError } from "@holdfast/quorum";
import { RenewIncompleteError, RenewRefusedError, VolumeError } from "@holdfast/volume";
import { NoSpareError } from "@holdfast/server";
import { nodePorts } from "@holdfast/platform-node";
import { renewUnattended } from "../../fencing/renew-terms.ts";
import type { AutomaticRemedy, Opening } from "../plan.ts";

/** The base delay between retries. A renewal by another process takes about a second. */
const LOOK_AGAIN_MS = 200;

/** After this time, concurrent commands have ended or have found a server. */
const RIVALS_MS = 8000;

/** The most renewals by other processes that one opening tolerates. */
const RENEWED_MAX = 3;

/** Renews the terms when they are used up. */
export class TermsRemedy implements AutomaticRemedy {
  #renewedCount = 0;
  #hasMadeSpares = false;

  async mend(error: unknown, opening: Opening): Promise<boolean> {
    if (isRenewedElsewhere(error)) return (this.#renewedCount += 1) <= RENEWED_MAX;
    if (isWithoutTerms(error)) return await renewOrWait(error, opening);
    if (!(error instanceof NoSpareError) || this.#hasMadeSpares) return false;
    this.#hasMadeSpares = true;
    return await renewOrWait(error, opening);
  }
}

/** No term is left, or a renewal was interrupted. */
function isWithoutTerms(error: unknown): error is TermsExhaustedError | VolumeError {
  return (
    error instanceof TermsExhaustedError ||
    (error instanceof VolumeError && error.code === "ERR_HOLDFAST_RENEWAL_UNFINISHED")
  );
}

/** The terms were renewed between the read of the super block and the election. */
function isRenewedElsewhere(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === "ERR_HOLDFAST_TERMS_FOREIGN";
}

/**
 * Renews, or waits until another process has. Does not vote meanwhile, because a voter counts as a process that may have the volume
 * open.
 *
 * @returns False if only a growth can give spares.
 * @throws the original error, or the error for a cancelled opening. Both name the members that block the renewal.
 */
async function renewOrWait(
  trouble: TermsExhaustedError | VolumeError | NoSpareError,
  opening: Opening,
): Promise<boolean> {
  const {
    url,
    signal,
    options: { log = SILENT_LOGGER },
  } = opening;
  const { clock, random } = nodePorts;
  const untilMs = clock.now() + RIVALS_MS;
  const told = new Set<boolean>();
  let refusal: RenewRefusedError | undefined;
  const awaited = (): string =>
    `its terms, which are used up, to start afresh${refusal === undefined ? "" : `: ${refusal.message}`}`;
  try {
    for (;;) {
      opening.awaits(awaited());
      const latest = await renew(url, log, signal);
      if (latest === undefined) return true;
      refusal = latest;
      if (trouble instanceof NoSpareError && refusal.needsConfirmation) return false;
      // Logs once if another process renews, and once if a member blocks the renewal.
      if (!told.has(refusal.isUnderWay)) sayWaiting(url, log, refusal);
      told.add(refusal.isUnderWay);
      if (!refusal.isUnderWay && clock.now() > untilMs) {
        if (trouble instanceof NoSpareError) return false;
        throw withRefusal(trouble, refusal);
      }
      // A random pause, so that concurrent processes do not block each other again.
      await sleep(clock, LOOK_AGAIN_MS * (1 + (random.u32() / 2 ** 32) * 4), signal);
    }
  } catch (error) {
    if (!(error instanceof CancelledError)) throw error;
    throw opening.givenUp(awaited(), refusal);
  }
}

function sayWaiting(url: string, log: Logger, refusal: RenewRefusedError): void {
  log.warn(
    { event: "terms.renewal-waits", url, err: refusal },
    "the terms of this volume are used up, and cannot start afresh yet",
  );
}

function withRefusal(trouble: TermsExhaustedError | VolumeError, refusal: RenewRefusedError): Error {
  if (trouble instanceof TermsExhaustedError) return new TermsExhaustedError(trouble.facts.termsMax, refusal);
  const message = `${trouble.message}; ${refusal.message}`;
  return new VolumeError(trouble.code, message, trouble.facts.device, { cause: refusal });
}

/** Resolves with the refusal, if any. */
async function renew(url: string, log: Logger, signal: AbortSignal): Promise<RenewRefusedError | undefined> {
  try {
    const { generation, firstTerm, lastTerm } = await renewUnattended(url, signal);
    const facts = { event: "terms.renewed", url, generation, firstTerm, lastTerm };
    log.info(facts, "the terms of this volume were used up, and start afresh");
    return undefined;
  } catch (error) {
    if (error instanceof RenewRefusedError) return error;
    // There are terms now. The next opening reports anything else that is missing; the opening of a growth needs no spare.
    if (error instanceof RenewIncompleteError) return undefined;
    throw error;
  }
}
