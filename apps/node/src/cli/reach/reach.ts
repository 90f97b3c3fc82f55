/*
 * How a one-shot command reaches a volume: through a member of this host if one runs, else as a member itself.
 */
import { basename } from "node:path";
import { warnOfMount } from "@holdfast/block-device/internal";
import {
  defer,
  DeviceError,
  hasCode,
  onAbort,
  signalWithin,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import { openNewestCommit } from "@holdfast/member/internal";
import { isMemberAddress } from "@holdfast/remote";
import { FORMAT_VERSION, type SuperBlock, VolumeError } from "@holdfast/volume/internal";
import {
  CommandAccess,
  isAbandoned,
  isUnfinishedFile,
  localProof,
  type LocalSuper,
  MemberCaller,
  noticeLog,
  type OpenVolumeOptions,
  removeSocket,
  socketAddresses,
  socketCaller,
  superOf,
  type Volume,
  type VolumeCaller,
  type VolumePort,
} from "@holdfast/volume-node";
import type { RemoteCaller } from "../clients/remote-caller.ts";
import { withEnding } from "../ending.ts";
import { UnavailableError } from "../exit-codes.ts";
import { printedWarnings, printWarning } from "../output/output.ts";
import { OpeningDiagnostics } from "./opening-diagnostics.ts";
import { PatientCaller } from "./patient-caller.ts";
import { isWithoutRoom, readAlone, readsAloneText } from "./read-alone.ts";
import { WaitLimit } from "./wait-limit.ts";

/** How to reach a volume. */
export interface ReachOptions {
  /** The limit of each single wait. */
  readonly waitMs: number;
  /** Where to listen if this command becomes a member. */
  readonly listen: string;
  readonly isJson: boolean;
  /** The operator has said that the device is a copy. */
  readonly isCopy?: boolean;
  /** Becomes a member that campaigns with this many votes, even if another one runs on this host. */
  readonly campaignVotes?: number;
  /** The volume was named by its folder, or was made for one. As under `open`, it grows and takes long values. */
  readonly isFolder?: boolean;
  /** Uses no member of this host, so that long work ends with the command. */
  readonly worksAlone?: boolean;
}

/** The facts about a volume that are available on every route to it. */
export type VolumeFacts = Pick<SuperBlock, "fsid" | "label">;

/** What a command needs of a volume. "objects" and "listing": a membership if it can have one, and otherwise what reading allows. */
export type Purpose = "reading" | "objects" | "listing" | "any";

/** How a command becomes a member. */
export interface JoinOptions extends ReachOptions {
  readonly purpose: Purpose;
  readonly own?: Pick<OpenVolumeOptions, "name" | "lockLeaseMs" | "unsafeMount">;
  /** Called if the volume has no room for another member, and is read from the device alone. By default a warning is printed. */
  readonly onNoRoom?: (error: Error) => void;
}

/** A member that runs greets within milliseconds; one that is frozen is passed over. */
const GREETING_LIMIT_MS = 3000;

/** After a signal, the work in progress (at most one batch) finishes within this time unless it is stuck. */
const FINISHING_MS = 5000;

/**
 * Runs `use` with access to a volume, and closes the volume cleanly, also when SIGINT or SIGTERM asks for it. A second signal
 * ends the process at once.
 *
 * @throws {@link UnavailableError} `ERR_HOLDFAST_UNAVAILABLE` when no server answers in time.
 * @throws {@link InterruptedError} `ERR_HOLDFAST_INTERRUPTED` after a signal.
 */
export function withAccess<T>(
  url: string,
  options: ReachOptions,
  use: (access: CommandAccess, signal: AbortSignal, volume: VolumeFacts) => Promise<T>,
  purpose: Purpose = "any",
): Promise<T> {
  return withEnding(async (ending) => {
    const [inner, volume] = await findVolume(url, { ...options, purpose }, ending);
    const access = new CommandAccess(patientCaller(inner, { ...options, url }, ending));
    return await useAndLeave(access, options.isJson, () => unlessStuck(use(access, ending, volume), ending));
  });
}

/** Like {@link withAccess}, but never joins. Resolves with undefined if `url` is a volume of which no member runs on this host. */
export function withRunningMember<T>(
  url: string,
  options: ReachOptions,
  use: (access: CommandAccess) => Promise<T>,
): Promise<T | undefined> {
  if (isMemberAddress(url)) return withAccess(url, options, use);
  return withEnding(async (ending) => {
    const inner = await reachLocalMember(url, await superOf(url, SILENT_LOGGER), options, ending);
    if (inner === undefined) return undefined;
    const access = new CommandAccess(patientCaller(inner, { ...options, url }, ending));
    return await useAndLeave(access, options.isJson, () => unlessStuck(use(access), ending));
  });
}

/** Like {@link withAccess}, for work that needs a membership of its own, also beside a running member. */
export function withOwnVolume<T>(
  url: string,
  options: ReachOptions & {
    readonly open?: (url: string, options: OpenVolumeOptions) => Promise<VolumePort>;
  },
  use: (volume: Volume, signal: AbortSignal, port: VolumePort) => Promise<T>,
): Promise<T> {
  return withEnding(async (ending) => {
    const found = await superForCommand(url, options);
    const joining = await import("./joining.ts");
    const port = await joinWith(
      options.open ?? joining.openByPlan,
      { ...options, purpose: "any", url, found },
      ending,
    );
    const volume = new joining.Volume(port);
    const access = patientCaller(new MemberCaller(volume), { ...options, url }, ending);
    return await useAndLeave(access, options.isJson, () =>
      access.whileServed((signal) => use(volume, signal, port)),
    );
  });
}

/** A command that was told to end finishes what is under way, but does not wait for a reader of its output that has stopped. */
export async function unlessStuck<T>(work: Promise<T>, ending: AbortSignal): Promise<T> {
  const stuck = Promise.withResolvers<never>();
  let timer: NodeJS.Timeout | undefined;
  const arm = (): void => {
    timer = setTimeout(() => stuck.reject(ending.reason), FINISHING_MS);
  };
  using _watch = defer(onAbort(ending, arm));
  using _ = defer(() => clearTimeout(timer));
  return await Promise.race([work, stuck.promise]);
}

/** Limits the waits of a caller by `--wait`, and reports long waits of the server. */
export function patientCaller(
  inner: VolumeCaller,
  { url, waitMs, isJson }: ReachOptions & { readonly url: string },
  ending: AbortSignal,
): PatientCaller {
  return new PatientCaller(inner, waitMs, ending, { url, tell: (message) => printWarning(isJson, message) });
}

/** The outcome of a command is that of its work. A failure to leave undoes nothing, so it is a warning. */
export async function useAndLeave<T>(
  access: Pick<VolumeCaller, "close">,
  isJson: boolean,
  use: () => Promise<T>,
): Promise<T> {
  try {
    return await use();
  } finally {
    await leave(access, isJson);
  }
}

/** Closes, and warns if that fails. */
export function leave(access: Pick<VolumeCaller, "close">, isJson: boolean): Promise<void> {
  return access
    .close()
    .catch((closing: unknown) => printWarning(isJson, `cannot close the volume cleanly: ${String(closing)}`));
}

/** The same for a command that only reads: it needs no election, and no right to write, if no process has the volume open. */
export function withReadAccess<T>(
  url: string,
  options: ReachOptions,
  use: (access: CommandAccess, signal: AbortSignal, volume: VolumeFacts) => Promise<T>,
): Promise<T> {
  return withAccess(url, options, use, "reading");
}

/** Connects to the members at `address`, as a client without the disk. */
export async function reachRemote(
  address: string,
  { waitMs, own, isJson }: Pick<JoinOptions, "waitMs" | "own" | "isJson">,
  ending: AbortSignal,
): Promise<RemoteCaller> {
  const remote = await import("../clients/remote-caller.ts");
  return await remote.RemoteCaller.connect(
    address,
    { ...own, connectTimeoutMs: waitMs, keyWarnings: printedWarnings(isJson) },
    ending,
  );
}

/** Reads the super block, and prints what the driver warns of, such as an open key file or an unsafe mount. */
export async function superForCommand(
  url: string,
  { isJson }: Pick<ReachOptions, "isJson">,
): Promise<LocalSuper> {
  const found = await superOf(url, { ...SILENT_LOGGER, ...printedWarnings(isJson) }).catch(
    async (error: unknown) => {
      if (!hasCode(error, "ERR_HOLDFAST_NOT_A_VOLUME") || !(await isUnfinishedFile(url))) throw error;
      throw new VolumeError(
        "ERR_HOLDFAST_NOT_A_VOLUME",
        `${url} is not a Holdfast volume yet: wait for the command that creates it, such as "holdfast restore", or run that command again`,
        url,
        { cause: error },
      );
    },
  );
  const notices = noticeLog(url, (message) => printWarning(isJson, message));
  await warnOfMount(url, notices);
  return found;
}

async function findVolume(
  url: string,
  options: JoinOptions,
  ending: AbortSignal,
): Promise<[VolumeCaller, VolumeFacts]> {
  if (isMemberAddress(url)) {
    const remote = await reachRemote(url, options, ending);
    return [remote, remote.welcome];
  }
  const found = await superForCommand(url, options);
  for (const block of found.damagedCopies)
    printWarning(options.isJson, `super block ${block} of ${url} is damaged; its copy is used`);
  return [await reach(url, found, options, ending), found.superBlock];
}

async function reach(
  url: string,
  found: LocalSuper,
  options: ReachOptions & { readonly purpose: Purpose },
  ending: AbortSignal,
): Promise<VolumeCaller> {
  const local =
    options.campaignVotes === undefined && options.worksAlone !== true
      ? await reachLocalMember(url, found, options, ending)
      : undefined;
  if (local !== undefined) return local;
  const tell = (message: string): void => printWarning(options.isJson, message);
  if (options.isFolder === true && options.purpose === "any") {
    const { joinFolder } = await import("./folder-caller.ts");
    try {
      return await joinFolder((open) => joinWith(open, { ...options, url, found }, ending), tell);
    } catch (error) {
      // A volume at its greatest size may have room for a write, and none for another member.
      const mayAsk = options.worksAlone === true && isWithoutRoom(error);
      const running = mayAsk ? await reachLocalMember(url, found, options, ending) : undefined;
      if (running === undefined) throw error;
      return running;
    }
  }
  const join = async (): Promise<MemberCaller> =>
    new MemberCaller(await joinVolume(url, found, options, ending));
  const { purpose } = options;
  if (purpose !== "reading" && !(purpose === "listing" && found.superBlock.formatVersion < FORMAT_VERSION))
    return await join();
  const { openAtRest } = await import("./open-at-rest.ts");
  return (await openAtRest(url, found, { join, tell })) ?? (await join());
}

/** A member that runs on this host. */
async function reachLocalMember(
  url: string,
  found: LocalSuper,
  { waitMs }: ReachOptions,
  ending: AbortSignal,
): Promise<VolumeCaller | undefined> {
  const addresses = await socketAddresses({ url, device: found.device });
  const proof = localProof(found);
  const silent = new Set<string>();
  for (const address of addresses) {
    if (await isAbandoned(address)) {
      await removeSocket(address);
      continue;
    }
    // The same member may be found in two places.
    if (silent.has(basename(address))) continue;
    silent.add(basename(address));
    const signal = signalWithin(Math.min(waitMs, GREETING_LIMIT_MS), ending);
    const client = await socketCaller({ address, proof, signal });
    if (client !== undefined) return client;
    ending.throwIfAborted();
  }
  return undefined;
}

/** Becomes a member: if there is no server, this process becomes the server and first recovers the writes of killed members. */
export async function joinVolume(
  url: string,
  found: LocalSuper,
  options: JoinOptions,
  ending: AbortSignal,
): Promise<Volume> {
  // A command that goes through a running member never loads the engine.
  const joining = await import("./joining.ts");
  return new joining.Volume(await joinWith(joining.openByPlan, { ...options, url, found }, ending));
}

/** The same with another way to open the volume. */
export async function joinWith<T>(
  open: (url: string, options: OpenVolumeOptions) => Promise<T>,
  options: JoinOptions & { readonly url: string; readonly found: LocalSuper },
  ending: AbortSignal,
): Promise<T | VolumePort> {
  const { url, waitMs, listen, isJson, isCopy = false, campaignVotes, purpose, own } = options;
  const { superBlock, device } = options.found;
  const limit = new WaitLimit(waitMs, ending);
  const { signal } = limit;
  const tell = (message: string): void => printWarning(isJson, message);
  const onRecovery = (): void => {
    if (purpose === "reading")
      tell(
        `the last members of ${url} did not close it cleanly, or are paused: this command serves it briefly, to recover their writes`,
      );
  };
  const log = new OpeningDiagnostics({ url, tell, onRecovery, onLongWait: (ms) => limit.postpone(ms) });
  using _ = defer(() => limit.end());
  try {
    const votes = campaignVotes === undefined ? {} : { votes: campaignVotes };
    // The signal ends the wait. The later limit tells the member how long a pause before an election may be.
    const openTimeoutMs = 2 * waitMs;
    const { fsid } = superBlock;
    const forReading = purpose === "any" ? {} : { unsafeMount: true };
    return await open(url, {
      ...forReading,
      ...own,
      listen,
      isCopy,
      log,
      fsid,
      device,
      signal,
      openTimeoutMs,
      ...votes,
    });
  } catch (error) {
    ending.throwIfAborted();
    if (purpose !== "any" && error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_OPEN")
      return await readAlone(url, open(url, { readOnly: true, fsid: superBlock.fsid, device, signal }));
    if (purpose !== "any" && isWithoutRoom(error)) {
      if (options.onNoRoom === undefined) tell(readsAloneText(error));
      else options.onNoRoom(error);
      return await openBesideMembers(url, options.found);
    }
    throw signal.aborted ? new UnavailableError(waitMs, log.latest) : error;
  }
}

/** Reads a volume from the device alone, although members may run. */
export async function openBesideMembers(
  url: string,
  { superBlock, device }: LocalSuper,
): Promise<VolumePort> {
  const { openByPlan } = await import("./joining.ts");
  return await openByPlan(url, { fsid: superBlock.fsid, device, readOnly: true }, { read: openNewestCommit });
}
