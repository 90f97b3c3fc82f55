/*
 * Members of two releases refuse each other, so a process waits until those of the other release have gone.
 *
 * The process does not vote meanwhile. If it won the election after their server left, it would upgrade the volume while the others use
 * it, and their calls would fail. The wait only prevents these failures: no acknowledged write depends on it.
 */
import { openBlockDevice } from "@holdfast/block-device";
import { HoldfastError, sleep, visible, withoutSecrets } from "@holdfast/environment/internal";
import { otherRelease, type OtherRelease } from "@holdfast/member/internal";
import {
  readSuperToRenew,
  otherBuild,
  RELEASE,
  SessionRefusedError,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import { REFUSAL } from "@holdfast/net-reliable";
import { backgroundClock, nodeClock, nodeProcesses, openFilesOf } from "@holdfast/platform-node/internal";
import { processesBeside } from "../files/device-holders.ts";
import { watchPorts } from "../watch-ports.ts";
import type { Opening } from "./plan.ts";

/** The polling interval. The volume may have no server for up to this long. */
const LOOK_EVERY_MS = 200;

/** The pause after a refusal that no listed process explains. */
const REFUSED_PAUSE_MS = 1000;

/** A shorter wait is not reported: it takes a moment to recognise the members of a copied volume. */
const QUIET_MS = 500;

/** The most processes that a message names. */
const NAMED_MAX = 8;

/** The most processes that are remembered as reported. A volume has fewer members. */
const TOLD_MAX = 2048;

/** True if a server has refused this process for its release. */
export function isOfOtherRelease(error: unknown): error is SessionRefusedError {
  return error instanceof SessionRefusedError && error.facts.refusal === REFUSAL.WRONG_FORMAT;
}

/** The wait of one opening, until no process of another release uses the volume. */
export class OtherReleaseWait {
  readonly #opening: Opening;
  readonly #beganMs: number = nodeClock.now();
  #told: Set<string> | undefined;

  constructor(opening: Opening) {
    this.#opening = opening;
  }

  /** Waits after an attempt that another process has made fail. `awaited` describes the wait if the volume lists no such process. */
  async after(awaited: string): Promise<void> {
    if (!(await this.untilAlone())) await this.#pause(REFUSED_PAUSE_MS, { text: awaited, names: [] });
  }

  /** False if there was no process to wait for. */
  async untilAlone(): Promise<boolean> {
    const opening = this.#opening;
    const { signal } = opening.options;
    const device = await openBlockDevice(opening.url, signal === undefined ? {} : { signal });
    try {
      const { superBlock } = await readSuperToRenew(device, VOLUME_FORMAT_HASH);
      // No process can be a member before the opening has completed the renewal.
      if (superBlock.isRenewing) return false;
      const processes = processesBeside(device, superBlock, nodeProcesses);
      const isRunning: Parameters<typeof otherRelease>[1] = async (process, rid) => {
        if (await processes.isGone(process, rid)) return false;
        return (await openFilesOf(process)) === undefined ? undefined : true;
      };
      for (let hasWaited = false; ; hasWaited = true) {
        const other = await otherRelease({ ...watchPorts(device), clock: backgroundClock }, isRunning);
        if (other === undefined) return hasWaited;
        // The server's process has a second member in its thread.
        const names = [...new Set(other.members.map(nameOf))];
        await this.#pause(LOOK_EVERY_MS, { text: awaitedText(other.release, names), names });
      }
    } catch (error) {
      // The opening handles damage itself, and has its own errors.
      if (error instanceof HoldfastError && error.category === "corruption") return false;
      throw error;
    } finally {
      await device.close();
    }
  }

  /** Reports the wait once, and again for each new process. */
  async #pause(
    pauseMs: number,
    { text, names }: { readonly text: string; readonly names: readonly string[] },
  ): Promise<void> {
    const opening = this.#opening;
    const { signal, log } = opening.options;
    if (signal?.aborted === true || opening.leftMs === 0) throw opening.givenUp(text);
    const told = this.#told;
    const isNews = told === undefined || names.some((name) => !told.has(name));
    if (isNews && nodeClock.now() - this.#beganMs >= QUIET_MS) {
      this.#told = new Set([...(told ?? []), ...names].slice(-TOLD_MAX));
      const message = `Holdfast ${RELEASE} opens ${withoutSecrets(opening.url)} by itself later, and waits for ${text}. See docs/programs/upgrading.md`;
      log?.warn({ event: "release.awaited", awaited: text }, "processes of another release use the volume");
      process.emitWarning(visible(message), { type: "HoldfastWarning", code: "release.awaited" });
    }
    await sleep(backgroundClock, Math.min(pauseMs, opening.leftMs), signal);
  }
}

function awaitedText(release: OtherRelease["release"], names: readonly string[]): string {
  const named = names.slice(0, NAMED_MAX);
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return `the members of ${otherBuild(release)} to end: ${named.join(", ")}${more}`;
}

function nameOf({ name, process }: OtherRelease["members"][number]): string {
  const place = `process ${process.pid} on ${process.hostName}`;
  return name === `${process.hostName}/${process.pid}` ? place : `${JSON.stringify(name)} (${place})`;
}
