/* One attempt to open a volume by URL with the drivers of Node.js. */
import {
  checkMayFlush,
  checkMount,
  openBlockDevice,
  type OpenedBlockDevice,
  warnOfMount,
} from "@holdfast/block-device/internal";
import { checkLive, unlessAborted, visible } from "@holdfast/environment/internal";
import { openReadOnly } from "@holdfast/member/internal";
import { memoryBudget } from "@holdfast/memory-budget";
import { findTelemetry, startTelemetry, ThreadDeaths } from "@holdfast/monitoring";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { readSuper, SHARED_FORMAT_VERSION_MIN, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { listenSettings } from "../addresses/auto-address.ts";
import { isOneHost } from "../fencing/host-evidence.ts";
import { openFenced } from "../fencing/open-fence.ts";
import { removeDraftsBeside } from "../files/drafts.ts";
import { expectDevice } from "../files/expect-device.ts";
import { recordedGrowthRoom } from "../growing/growth-room.ts";
import { checkListenAddress, DEFAULT_LISTEN_ADDRESS } from "../listen-address.ts";
import { findKnownDamage, openNodeMember } from "../node-member.ts";
import { noticeLog } from "../notices.ts";
import { originOpeners } from "../origins/origin-at.ts";
import { restingPorts } from "../ports-at-rest.ts";
import { deputySettingsOf } from "../threads/server/deputy-settings.ts";
import { type Principal, ServerThread } from "../threads/server/server-thread.ts";
import { type Leaving, VolumePort } from "../volume-port.ts";
import { withWaitNotices } from "../wait-notice.ts";
import { refuseOlderMembers } from "./older-members.ts";
import type { Opening } from "./plan.ts";

/** The interval of expiry checks under a test's fake wall clock. */
const MOVED_CLOCK_CHECK_MS = 250;

/** @param openOther - Opens other volumes, from which this volume's object caches fetch. */
export async function attempt(
  opening: Opening,
  openOther: Parameters<typeof originOpeners>[1],
): Promise<VolumePort> {
  const { url, options, plan } = opening;
  const { listen = DEFAULT_LISTEN_ADDRESS, fsid, signal, onLost } = options;
  checkLive(signal, "opening the volume");
  opening.awaits("its device");
  const deaths = new ThreadDeaths(options.log ?? withWaitNotices(noticeLog(url, warnProcess), warnProcess));
  const { log } = deaths;
  if (options.name === "")
    throw new RangeError("a name must have 1 to 128 bytes: omit it to use host/process");
  if (listen !== false) checkListenAddress(listen);
  if (options.readOnly !== true && !url.startsWith("memory:")) checkMayFlush(url);
  const telemetry = options.usesTelemetry === false ? undefined : await findTelemetry(log);
  const open = async (): Promise<OpenedBlockDevice> => {
    const opened = await openBlockDevice(url, {
      ...(options.log === undefined ? {} : { log: options.log }),
      readOnly: options.readOnly ?? false,
      usesPageCache: options.usesPageCache ?? true,
      oneHost: isOneHost(options),
      signal: opening.signal,
    });
    return await expectDevice(opened, { url, identity: options.device });
  };
  if (options.fence !== undefined) opening.awaits("its device, or its fence");
  const { device, fenceAgent } = await openFenced(options, { open, log, signal: opening.signal });
  try {
    if (!device.isLocal && options.readOnly !== true)
      await checkMount(url, { unsafeMount: options.unsafeMount });
    if (!device.isLocal) await warnOfMount(url, log);
    // Any process that can read the volume may join it, through TLS too: the volume's key is the key of the connections.
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH, fsid);
    if (options.readOnly === true) {
      const read = plan.read ?? openReadOnly;
      const ports = {
        ...restingPorts(device, superBlock),
        cacheLimits: memoryBudget().cacheLimits(options.cacheBytes),
      };
      return new VolumePort(await read(superBlock, ports), device);
    }
    const { growsToBlocks, fencesFirst, givesUpJournals, rest, threadKeeper } = plan;
    const opened = { url, device, superBlock, log };
    if (superBlock.formatVersion < SHARED_FORMAT_VERSION_MIN && listen !== false)
      await refuseOlderMembers(device, opening);
    // Damage is looked for before joining. An opening that is bound to fail would use up a term and a spare extent, and
    // leave a journal behind.
    const knownDamage =
      givesUpJournals === undefined
        ? await damageWithin(opening, findKnownDamage(opened, options))
        : undefined;
    if (knownDamage !== undefined && growsToBlocks === undefined && fencesFirst === undefined)
      throw knownDamage;
    const isDialled = listen !== false && rest?.isPrivate !== true;
    opening.awaits("its device, or the search for an address to listen at");
    const given = { ...options, ...(rest && { rest }) };
    const own = { ...given, ...(isDialled && (await listenSettings(listen, opened, opening.signal))) };
    const settings = options.usesServerThread === true ? deputySettingsOf(opened, given) : undefined;
    const thread = settings && (threadKeeper?.thread ?? new ServerThread());
    const forThread = thread?.prepare();
    const member = await openNodeMember(opened, own, {
      ...forThread,
      origins: originOpeners(url, openOther),
      ...(plan.wallMs && {
        clock: { ...backgroundClock, wallMs: plan.wallMs },
        clockCheckMs: MOVED_CLOCK_CHECK_MS,
      }),
      receipts: plan.receipts,
      waitObserver: plan.waitObserver,
      completeStatus: (status) => deaths.addTo(status),
      grower: plan.grower,
      keepsFormat: plan.keepsFormat,
      growthRoom: plan.growthRoom ?? recordedGrowthRoom(url, superBlock),
      onAwaiting: opening.awaits,
      ...(fenceAgent === undefined ? {} : { fenceAgent }),
      growsToBlocks,
      fencesFirst,
      givesUpJournals,
      knownDamage,
      ...(fsid === undefined ? {} : { expectedFsid: fsid }),
      ...(signal === undefined ? {} : { signal }),
      openTimeoutMs: opening.leftMs,
      ...(onLost === undefined ? {} : { onLost }),
    });
    await removeDraftsBeside(url, log).catch(async (error: unknown) => {
      await Promise.allSettled([member.close({})]);
      throw error;
    });
    plan.onMember?.(member);
    const stopTelemetry = telemetry && startTelemetry(telemetry, member);
    if (settings === undefined || thread === undefined)
      return new VolumePort(member, device, { stopTelemetry });
    const leave: Leaving["leave"] = (closing) => {
      if (threadKeeper === undefined || !member.ending.aborted)
        return thread.close(closing.signal, () => member.close(closing));
      thread.detach();
      return member.close(closing);
    };
    const volume = new VolumePort(member, device, { stopTelemetry, leave });
    const withRoom: Principal["withRoom"] = (open) => threadKeeper?.withRoom(volume, open) ?? open();
    thread.attach(
      { member, settings, log, withRoom, grown: threadKeeper?.grown, onShortage: plan.grower?.onShortage },
      forThread?.deputy,
    );
    return volume;
  } catch (error) {
    await device.close();
    throw error;
  }
}

function warnProcess(message: string, code: string): void {
  process.emitWarning(visible(message), { type: "HoldfastWarning", code });
}

/** Awaits the search for damage until the opening's time limit. After that, the opening fails with its own error. */
function damageWithin<T>({ signal }: Opening, search: Promise<T>): Promise<T | undefined> {
  return unlessAborted(search, signal, () => signal.reason).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    return undefined;
  });
}
