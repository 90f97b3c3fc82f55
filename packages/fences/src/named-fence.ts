/*
 * Makes a fence that was chosen by name into a fence agent.
 *
 * The recorded tag begins with the name of the fence that made it. A member without such a tag has not enrolled, so nothing says that the
 * cut would stop it, and the fence never confirms its end.
 */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import {
  CancelledError,
  checkLive,
  type Fence,
  type FenceAgent,
  type FenceTarget,
  messageOf,
  signalWithin,
  unlessAborted,
  utf8,
} from "@holdfast/environment/internal";
import { FENCE_TAG_BYTES_MAX } from "@holdfast/volume/internal";
import { FenceSetupError } from "./fence-setup-error.ts";
import {
  type FencedDevice,
  type FencedOpening,
  type FenceFinding,
  type FencePlace,
  SparedSignal,
  type OpenedFence,
} from "./fence-kind.ts";
import { chooseFence, type ChosenFence } from "./fence-text.ts";

/** A check of the tag that takes longer is begun again. It must not keep a process alive long after its volume is closed. */
const CHECK_TAG_MS = 15_000;

/** Enrols this process. @throws {@link FenceSetupError}, {@link CancelledError} */
export async function enrolIn(
  text: string,
  device: OpenedBlockDevice,
  { open, ...ports }: FencedOpening,
): Promise<FencedDevice> {
  const chosen = chooseFence(text);
  const { kind, setting } = chosen;
  const fence = await kind.open(setting, { device, ...ports });
  if (kind.enrolsClosed === true) await device.close();
  const fenceAgent = agentOf(
    chosen,
    fence,
    await inTime(chosen, ports.signal, (signal) => fence.enrol(signal)),
  );
  if (kind.enrolsClosed !== true) return { device, fenceAgent };
  const again = await open();
  if (again.identity === device.identity) return { device: again, fenceAgent };
  await again.close();
  throw new FenceSetupError({
    problem: `${device.url} became another disk during the enrolment`,
    remedy: "open it again",
  });
}

/** Finds out whether a fence would work on this host. It changes nothing. A wrong set-up is a finding. @throws {@link CancelledError} */
export async function examineFence(text: string, place: FencePlace): Promise<readonly FenceFinding[]> {
  try {
    const chosen = chooseFence(text);
    const fence = await chosen.kind.open(chosen.setting, place);
    return await inTime(chosen, place.signal, (signal) => fence.examine(signal));
  } catch (error) {
    if (!(error instanceof FenceSetupError)) throw error;
    return [{ text: error.facts.problem, remedy: error.facts.remedy }];
  }
}

function agentOf(chosen: ChosenFence, fence: OpenedFence, own: string): FenceAgent {
  const tag = `${chosen.name}:${own}`;
  if (utf8.encode(tag).length > FENCE_TAG_BYTES_MAX)
    throw new FenceSetupError({
      problem: `the tag of this host is longer than ${FENCE_TAG_BYTES_MAX} bytes`,
      remedy: "use a shorter name for it",
    });
  const { scope, checkTag } = fence;
  return {
    scope,
    tag,
    graceMs: chosen.graceMs,
    ...(checkTag && {
      checkTag: () => checkTag(own, signalWithin(CHECK_TAG_MS)).catch(() => "unknown" as const),
    }),
    fence: (target) => start(chosen, fence, target),
  };
}

function start(chosen: ChosenFence, fence: OpenedFence, target: FenceTarget): Fence {
  const { rid, tag = "" } = target;
  const stopping = new AbortController();
  const prefix = `${chosen.name}:`;
  const cut = async (signal: AbortSignal): Promise<string> => {
    if (tag.startsWith(prefix)) return await fence.cut(tag.slice(prefix.length), target, signal);
    if (chosen.kind.isForAnyMember === true) return await fence.cut("", target, signal);
    throw new Error(
      `the member ran without the fence "${chosen.name}", so only an operator can confirm its end`,
    );
  };
  const answer = inTime(chosen, stopping.signal, cut).then(
    (detail) => ({ rid, isConfirmed: true, detail }),
    (error: unknown) => ({
      rid,
      isConfirmed: false,
      isSpared: error instanceof SparedSignal,
      detail: messageOf(error),
    }),
  );
  return { answer, cancel: () => stopping.abort() };
}

async function inTime<T>(
  { setting: { timeoutMs } }: ChosenFence,
  outer: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  checkLive(outer, "the fence");
  const signal = signalWithin(timeoutMs, outer);
  const givenUp = (): Error =>
    outer.aborted
      ? new CancelledError("the fence", { cause: outer.reason })
      : new FenceSetupError({
          problem: `it did not answer within ${timeoutMs / 1000} s`,
          remedy:
            "check that this host can reach the service that the fence uses, or raise the option timeout",
        });
  try {
    return await unlessAborted(work(signal), signal, givenUp);
  } catch (error) {
    throw signal.aborted ? givenUp() : error;
  }
}
