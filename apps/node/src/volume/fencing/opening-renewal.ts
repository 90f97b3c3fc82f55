/*
 * When the terms are used up, the next process that opens the volume renews them, so that use alone never stops a volume. This needs
 * proof that no other member can have the volume open: each has closed it cleanly, or its process on this host is gone. The same
 * applies to a volume without a spare.
 */
import { CancelledError, HoldfastError, type Logger, sleep } from "@holdfast/environment";
import { TermsExhaustedError } from "@holdfast/quorum";
import { RenewIncompleteError, RenewRefusedError, VolumeError } from "@holdfast/volume";
import { NoSpareError } from "@holdfast/server";
import { nodePorts } from "@holdfast/platform-node";
import { renewUnattended } from "./renew-terms.ts";

/** Another process that renews needs about a second. */
const LOOK_AGAIN_MS = 200;

/** After this time, concurrent commands have ended or have found a server. */
const RIVALS_MS = 8000;

/** The most renewals by other processes that one opening tolerates. */
const RENEWED_MAX = 3;

/** How a volume is opened. */
export interface OpeningOptions<T> {
  readonly url: string;
  readonly open: () => Promise<T>;
  readonly log: Logger;
  /** Cancels the opening. */
  readonly signal: AbortSignal;
  /** Takes what the opening waits for. */
  readonly onWaiting?: (awaited: string) => void;
  /** Makes the error for a cancelled opening, from its last wait and from the refusal of the renewal, if any. */
  readonly givenUp: (awaited: string, refusal: RenewRefusedError | undefined) => Error;
}

/** Opens a volume, and renews its terms first where there is none left. */
export async function openWithTerms<T>({ open, ...options }: OpeningOptions<T>): Promise<T> {
  let hasMadeSpares = false;
  for (let renewedCount = 0; ; renewedCount += 1) {
    try {
      return await open();
    } catch (error) {
      if (isRenewedElsewhere(error) && renewedCount < RENEWED_MAX) continue;
      const isMendable = isWithoutTerms(error) || (error instanceof NoSpareError && !hasMadeSpares);
      if (!isMendable) throw error;
      hasMadeSpares ||= error instanceof NoSpareError;
      await renewInTurn(error, options);
    }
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
 * @throws the original error, or the error for a cancelled opening. Both name the members that block the renewal.
 */
async function renewInTurn(
  trouble: TermsExhaustedError | VolumeError | NoSpareError,
  { url, log, signal, givenUp, onWaiting }: Omit<OpeningOptions<never>, "open">,
): Promise<void> {
  const { clock, random } = nodePorts;
  const untilMs = clock.now() + RIVALS_MS;
  const told = new Set<boolean>();
  let refusal: RenewRefusedError | undefined;
  const awaited = (): string =>
    `its terms, which are used up, to start afresh${refusal === undefined ? "" : `: ${refusal.message}`}`;
  try {
    for (;;) {
      onWaiting?.(awaited());
      const latest = await renew(url, log, signal);
      if (latest === undefined) return;
      refusal = latest;
      if (trouble instanceof NoSpareError && refusal.needsConfirmation) throw trouble;
      // Logs once if another process renews, and once if a member blocks the renewal.
      if (!told.has(refusal.isUnderWay)) sayWaiting(url, log, refusal);
      told.add(refusal.isUnderWay);
      if (!refusal.isUnderWay && clock.now() > untilMs) throw withRefusal(trouble, refusal);
      // A random pause, so that concurrent processes do not block each other again.
      await sleep(clock, LOOK_AGAIN_MS * (1 + (random.u32() / 2 ** 32) * 4), signal);
    }
  } catch (error) {
    if (!(error instanceof CancelledError)) throw error;
    throw givenUp(awaited(), refusal);
  }
}

function sayWaiting(url: string, log: Logger, refusal: RenewRefusedError): void {
  log.warn(
    { event: "terms.renewal-waits", url, err: refusal },
    "the terms of this volume are used up, and cannot start afresh yet",
  );
}

function withRefusal(
  trouble: TermsExhaustedError | VolumeError | NoSpareError,
  refusal: RenewRefusedError,
): Error {
  if (trouble instanceof NoSpareError) return trouble;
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
