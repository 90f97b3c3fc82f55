/* Members of two protocols refuse each other, so a process waits until those of the other one have gone. It does not vote meanwhile. */
import { openBlockDevice } from "@holdfast/block-device";
import { HoldfastError, sleep, visible, withoutSecrets } from "@holdfast/environment/internal";
import {
  readSuperToRenew,
  RELEASE,
  SessionRefusedError,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import { REFUSAL } from "@holdfast/net-reliable";
import { backgroundClock, nodeClock } from "@holdfast/platform-node/internal";
import { isOneHost } from "../fencing/host-evidence.ts";
import { type EarlierFindings, otherMembers } from "./other-members.ts";
import { awaitedText, isForeseen, namesOf } from "./other-release-error.ts";
import type { Opening, Remedy } from "./plan.ts";

/** The pause between two looks at the members. */
const LOOK_EVERY_MS = 200;

/** The pause after a refusal that no listed process explains. */
const REFUSED_PAUSE_MS = 1000;

/** A shorter wait is not reported: the old process of a plain restart is just closing. */
const QUIET_MS = 500;

/** The most reports that are remembered. A volume has fewer members. */
const TOLD_MAX = 2048;

/** Options of {@link OtherReleaseWait}. */
export interface OtherReleaseWaitOptions {
  /** True while the opening only reads. It then locks no member out, and need not wait for silent ones. */
  readonly isReading?: () => boolean;
  /** True if the wait goes only to the log, and is no process warning. */
  readonly onlyLogs?: boolean;
}

/** True if this process is refused for its release. */
export function isOfOtherRelease(error: unknown): error is SessionRefusedError {
  return error instanceof SessionRefusedError && error.facts.refusal === REFUSAL.WRONG_FORMAT;
}

/** Makes one opening of a service wait as `open` does. */
export class OtherReleaseRemedy implements Remedy {
  #wait: OtherReleaseWait | undefined;

  async mend(error: unknown, opening: Opening): Promise<boolean> {
    if (!isOfOtherRelease(error)) return false;
    await opening.stepAside();
    await (this.#wait ??= new OtherReleaseWait(opening, { onlyLogs: true })).afterRefusal(error);
    return true;
  }
}

/** The wait of one opening. It adds the members that it has found ended to the opening's plan. */
export class OtherReleaseWait {
  readonly #opening: Opening;
  readonly #options: OtherReleaseWaitOptions;
  readonly #beganMs: number = nodeClock.now();
  #told: ReadonlySet<string> = new Set();
  readonly #found: EarlierFindings = {};

  constructor(opening: Opening, options: OtherReleaseWaitOptions) {
    this.#opening = opening;
    this.#options = options;
  }

  /** Waits after an error for which {@link isOfOtherRelease} is true. */
  async afterRefusal(error: SessionRefusedError): Promise<void> {
    // Two builds of one release cannot be told apart by their commits.
    if (!isForeseen(error) && error.serverRelease !== RELEASE)
      this.#found.refusingRelease = error.serverRelease;
    await this.after(`a process of another release to end (${error.message})`);
  }

  /** Waits after an attempt that another process has made fail. `awaited` describes the wait if the volume lists no such process. */
  async after(awaited: string): Promise<void> {
    if (!(await this.untilAlone())) await this.#pause(REFUSED_PAUSE_MS, awaited, ["unlisted"]);
  }

  /** False if there was no process to wait for. */
  async untilAlone(): Promise<boolean> {
    const opening = this.#opening;
    const { url, options } = opening;
    const { signal } = options;
    const device = await openBlockDevice(url, { oneHost: isOneHost(options), ...(signal && { signal }) });
    try {
      const { superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
      // No process can be a member before the opening has completed the renewal.
      if (superBlock.isRenewing) return false;
      for (let hasWaited = false; ; hasWaited = true) {
        const others = await otherMembers(device, opening, this.#found);
        const { running, silent, ended } = others;
        this.#found.isExported ||= device.isLocal && running.some((member) => !member.process.isDeviceLocal);
        if (running.length === 0 && (silent.length === 0 || this.#options.isReading?.() === true)) {
          opening.plan = { ...opening.plan, endedMembers: ended };
          return hasWaited;
        }
        const text = awaitedText(url, others);
        await this.#pause(LOOK_EVERY_MS, text, running.length === 0 ? [text] : namesOf(running));
      }
    } catch (error) {
      // The opening handles damage itself, and has its own errors.
      if (error instanceof HoldfastError && error.category === "corruption") return false;
      throw error;
    } finally {
      await device.close();
    }
  }

  /** Reports the wait whenever one of its `reasons` is new. */
  async #pause(pauseMs: number, text: string, reasons: readonly string[]): Promise<void> {
    const opening = this.#opening;
    const { signal, log } = opening.options;
    if (signal?.aborted === true || opening.leftMs === 0) throw opening.givenUp(text);
    if (reasons.some((reason) => !this.#told.has(reason)) && nodeClock.now() - this.#beganMs >= QUIET_MS) {
      this.#told = new Set([...this.#told, ...reasons].slice(-TOLD_MAX));
      const message = `Holdfast ${RELEASE} cannot open ${withoutSecrets(opening.url)} yet, and waits for ${text}. It goes on by itself. See docs/programs/upgrading.md`;
      log?.warn({ event: "release.awaited", awaited: text }, "processes of another release use the volume");
      if (this.#options.onlyLogs !== true)
        process.emitWarning(visible(message), { type: "HoldfastWarning", code: "release.awaited" });
    }
    await sleep(backgroundClock, Math.min(pauseMs, opening.leftMs), signal);
  }
}
