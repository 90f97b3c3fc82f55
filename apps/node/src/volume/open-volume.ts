/*
 * Opens a volume by URL with the drivers of Node.js.
 */
import { openBlockDevice, type OpenedBlockDevice, warnOfMount } from "@holdfast/block-device/internal";
import {
  bigintIn,
  CancelledError,
  checkBoolean,
  checkFunction,
  checkLive,
  checkNoBrokenRules,
  checkSignal,
  checkText,
  type FenceScope,
  integerIn,
  invariant,
  type Logger,
  numberIn,
  objectWith,
  oneOf,
  type OptionChecks,
  optionsOf,
  type RetiredOptions,
  signalWithin,
  SILENT_LOGGER,
  U64_MAX,
  unlessAborted,
  visible,
} from "@holdfast/environment/internal";
import { CACHE_BYTES_MIN } from "@holdfast/item-store";
import { checkLockLease } from "@holdfast/lock-client/internal";
import {
  type Awaited,
  Member,
  type OpenMemberOptions,
  openNewestCommit,
  openReadOnly,
  type Receipts,
} from "@holdfast/member/internal";
import { nodePorts } from "@holdfast/platform-node";
import {
  checkVotes,
  completeTiming,
  OpenTimeoutError,
  readSuper,
  type SomeTiming,
  VOLUME_FORMAT_HASH,
} from "@holdfast/volume/internal";
import { resolveListenAddress } from "./addresses/auto-address.ts";
import { expectDevice } from "./files/expect-device.ts";
import { type HostOptions, isOneHost } from "./fencing/host-evidence.ts";
import { openFenced } from "./fencing/open-fence.ts";
import { openWithTerms } from "./fencing/opening-renewal.ts";
import { recordedGrowthRoom } from "./growing/growth-room.ts";
import { checkListenAddress, DEFAULT_LISTEN_ADDRESS } from "./listen-address.ts";
import { findTelemetry } from "./monitoring/find-telemetry.ts";
import { findKnownDamage, openNodeMember } from "./node-member.ts";
import { noticeLog } from "./notices.ts";
import { watchOpening } from "./opening-watch.ts";
import { restingPorts } from "./resting-ports.ts";
import { deputySettingsOf } from "./threads/server/deputy-settings.ts";
import { type Principal, ServerThread } from "./threads/server/server-thread.ts";
import { withWaitNotices } from "./wait-notice.ts";
import { Volume } from "./volume.ts";
import { originOpeners } from "./origins/origin-at.ts";

/** How to open a volume. */
export interface OpenVolumeOptions extends HostOptions {
  /**
   * Where this process listens when it serves; default `tcp://127.0.0.1:0`, any free port, this host only. On several
   * hosts, "auto" finds an address that the others reach, and "auto:7000" also fixes the port; or write one, such as
   * `tls://192.0.2.7:7000`. TLS takes its key from the volume.
   * `false`: never serve, never vote.
   */
  readonly listen?: string | false;
  /**
   * True: writes nothing, and needs only the right to read. The process is not a member, and reads a volume whose members have left or
   * were killed; see docs/programs/damage.md. Default false.
   */
  readonly readOnly?: boolean;
  /** Another spelling of `readOnly`. */
  readonly isReadOnly?: boolean;
  /** A pino logger, or anything shaped like one; silent by default, except that an upgrade of the format, a lasting quarantine and an opening that waits become warnings of the process. */
  readonly log?: Logger;
  /** Refuse any other volume than the one with this identity. */
  readonly fsid?: bigint;
  /** Refuse any other file or disk than this one, whatever is on it: `identity` of an opened block device. */
  readonly device?: string;
  /**
   * True: this disk or export is a copy of a volume that may be in use. Without it the opening is refused while the original's server
   * answers. A copy in a local file does not need it. See docs/copies/backup.md.
   */
  readonly isCopy?: boolean;
  /** Name of this process in `holdfast status`, 1 to 128 bytes; default host and process id. */
  readonly name?: string;
  /** Time limits that differ from the defaults; see docs/hosts/timing.md. */
  readonly timing?: SomeTiming;
  /** How long others wait for this process's named locks when it falls silent: 100 to 600,000 ms, 5,000 by default. */
  readonly lockLeaseMs?: number;
  /** Campaigns with this many votes, whatever the volume requires. For tools that take the place of absent voters. */
  readonly votes?: number;
  /**
   * The fence that cuts dead members off from the volume, such as `ceph:POOL/IMAGE`, or `none`. Every member needs the same kind. Default
   * `HOLDFAST_FENCE`. See docs/hosts/fencing.md.
   */
  readonly fence?: string;
  /**
   * Executable that cuts dead members off from the volume, and says by exit code 0 that they can never write again; run while
   * this process serves. See docs/hosts/fencing.md.
   */
  readonly fenceAgent?: string;
  /**
   * The scope of that agent. "host", the default: it is not run while a member lives on that host. "process": it harms no other
   * process.
   */
  readonly fenceScope?: FenceScope;
  /**
   * Longest busy wait for a peer's bytes, in microseconds. It is used only if recent waits were often this short; 0 always sleeps. By
   * default 200, and 0 for `open`.
   */
  readonly pollMaxUs?: number;
  /**
   * Memory for reading, in bytes: items, blocks, indexes and filters together; at least 1 MiB. By default a sixteenth of what the machine or
   * its container has, from 8 MiB to 1 GiB. See docs/programs/space.md.
   */
  readonly cacheBytes?: number;
  /** True: this process writes values of up to 16 MiB, or an eighth of the volume, as `open` does. Default false: up to 1 MiB. Every process reads them. */
  readonly longValues?: boolean;
  /** False: a volume in a local file is read past the kernel's page cache, as disks are. Default true. */
  readonly usesPageCache?: boolean;
  /**
   * False: the volume's timers and connections do not keep the process alive, not even while a call waits. The caller then does that itself,
   * as `holdfast/level` does. Default true.
   */
  readonly keepsAlive?: boolean;
  /**
   * True: while this process serves others, it does so in a thread, so that its own work does not delay them. It needs `listen` with port 0.
   * Default false, and true for `open`.
   */
  readonly usesServerThread?: boolean;
  /** False: reports nothing to OpenTelemetry, even if the program has set it up. Default true. */
  readonly usesTelemetry?: boolean;
  /** Cancels the opening. */
  readonly signal?: AbortSignal;
  /**
   * Cancels the opening after this time, in milliseconds. The error names the server or the votes that it waited for. By default an
   * opening waits until there is a server.
   */
  readonly openTimeoutMs?: number;
  /** Called once if the membership is lost, such as by an eviction while this process was silent. */
  readonly onLost?: (error: Error) => void;
}

/** Timers of Node.js do not run longer. */
const TIMER_MS_MAX = 0x7fff_ffff;

const OPEN_OPTIONS: OptionChecks<OpenVolumeOptions & RetiredOptions> = {
  listen: (name, value) => {
    if (value !== false) checkText(name, value);
  },
  readOnly: checkBoolean,
  isReadOnly: checkBoolean,
  log: objectWith("debug", "info", "warn", "error"),
  fsid: bigintIn(0n, U64_MAX),
  device: checkText,
  isCopy: checkBoolean,
  name: checkText,
  timing: (_name, value) => void completeTiming(value as SomeTiming),
  lockLeaseMs: checkLockLease,
  votes: (_name, value) => checkVotes(value as number),
  fence: checkText,
  fenceAgent: checkText,
  fenceScope: oneOf("host", "process"),
  cacheBytes: integerIn(CACHE_BYTES_MIN, Number.MAX_SAFE_INTEGER),
  longValues: checkBoolean,
  usesPageCache: checkBoolean,
  oneHost: checkBoolean,
  socketFolder: checkText,
  keepsAlive: checkBoolean,
  usesServerThread: checkBoolean,
  usesTelemetry: checkBoolean,
  pollMaxUs: numberIn(0, Infinity),
  signal: checkSignal,
  openTimeoutMs: numberIn(0, TIMER_MS_MAX),
  onLost: checkFunction,
  brokenRules: checkNoBrokenRules,
};

/**
 * Opens a volume and resolves once this process is a member of it.
 *
 * @param url - `file:PATH`, a plain path of a file or block device, `nbd://HOST:PORT/EXPORT` and its variants, or
 * `memory:NAME?size=64M`.
 * @example
 * await using volume = await openVolume("/dev/vdb");
 * const users = await volume.dataset();
 * await users.put("ada", "1815");
 * @throws {@link VolumeError} when it is not a volume, {@link DeviceError} when the device cannot be opened, {@link TransportError}
 * when this process cannot listen at the given address, {@link FenceAgentError} when the fence agent cannot be executed, {@link
 * FenceSetupError} when the fence cannot work here, {@link OpenTimeoutError} after `openTimeoutMs`.
 * @throws RangeError when a name is empty or too long, or times do not fit each other; TypeError or RangeError that names any other
 * invalid argument.
 */
export async function openVolume(url: string, given?: OpenVolumeOptions | AbortSignal): Promise<Volume> {
  checkText("url", url);
  const options = optionsOf<OpenVolumeOptions>(given, OPEN_OPTIONS);
  return await join(url, options);
}

/** State that successive openings share. */
export interface Succession {
  readonly receipts?: Receipts | undefined;
  /** Its thread outlasts a lost membership. `withRoom` repeats the thread's opening on a larger volume. */
  readonly threadKeeper?:
    | {
        readonly thread: ServerThread;
        readonly withRoom: (volume: Volume, open: () => Promise<boolean>) => Promise<boolean>;
      }
    | undefined;
}

/**
 * Like {@link openVolume}, but the member rests if others can wake it: see docs/protocols/election.md.
 *
 * @param place.isPrivate - No other opening can find the device. The member listens on no socket.
 */
export async function openResting(
  url: string,
  given: OpenVolumeOptions,
  place: Succession &
    Pick<OpenMemberOptions, "grower" | "growthRoom"> & {
      readonly isPrivate: boolean;
      readonly growsToBlocks?: bigint | undefined;
    },
): Promise<Volume> {
  const { isPrivate, receipts, threadKeeper, growsToBlocks, grower, growthRoom } = place;
  const options = optionsOf<OpenVolumeOptions>(given, OPEN_OPTIONS);
  return await join(url, {
    ...options,
    rest: { isPrivate },
    grower,
    growthRoom,
    receipts,
    threadKeeper,
    ...(growsToBlocks !== undefined && { growsToBlocks }),
  });
}

/** Like {@link openVolume}, but the volume grows to `blockCount` blocks before this process needs any. */
export function openGrown(url: string, options: OpenVolumeOptions, blockCount: bigint): Promise<Volume> {
  return join(url, { ...options, growsToBlocks: blockCount });
}

/** Like {@link openVolume}, but members are fenced before this process needs a block. The caller renews the terms if need be. */
export function openFencing(
  url: string,
  options: OpenVolumeOptions & Pick<OpenMemberOptions, "fencesFirst">,
): Promise<Volume> {
  return join(url, options);
}

/** Like {@link openVolume}, but the server replays the remains of these journals. */
export async function openGivingUp(
  url: string,
  options: OpenVolumeOptions & Pick<OpenMemberOptions, "givesUpJournals">,
): Promise<{ readonly volume: Volume; readonly member: Member }> {
  const opened: { member?: Member } = {};
  const volume = await join(url, { ...options, onMember: (member) => (opened.member = member) });
  invariant(opened.member !== undefined, "a volume that may be written has a member");
  return { volume, member: opened.member };
}

/** Like {@link openVolume} with `readOnly`, but also while members run. It is for a command, which reads once. */
export function openBesideMembers(url: string, options: OpenVolumeOptions): Promise<Volume> {
  return join(url, { ...options, isReadOnly: true, isBesideMembers: true });
}

interface JoinOptions
  extends
    OpenVolumeOptions,
    Succession,
    Pick<OpenMemberOptions, "fencesFirst" | "givesUpJournals" | "grower" | "growthRoom"> {
  readonly onMember?: (member: Member) => void;
  readonly growsToBlocks?: bigint;
  readonly isBesideMembers?: boolean;
  readonly rest?: { readonly isPrivate: boolean };
}

async function join(url: string, options: JoinOptions): Promise<Volume> {
  let awaited = awaiting("its device");
  const unwatch = options.isReadOnly === true ? undefined : watchOpening(url, options.log, () => awaited());
  try {
    return await joinWithTerms(url, options, (next) => (awaited = next));
  } finally {
    unwatch?.();
  }
}

function awaiting(text: string): () => Awaited {
  return () => ({ text, isBlocked: false });
}

async function joinWithTerms(
  url: string,
  options: JoinOptions,
  onAwaiting: OpeningLimit["onAwaiting"],
): Promise<Volume> {
  const { listen, log = SILENT_LOGGER, signal, openTimeoutMs = Infinity } = options;
  const limit = {
    untilMs: nodePorts.clock.now() + openTimeoutMs,
    signal: signalWithin(openTimeoutMs, signal),
    onAwaiting,
  };
  const open = (): Promise<Volume> => openOnce(url, options, limit);
  // A process that never serves needs no terms.
  if (listen === false || options.isReadOnly === true || options.fencesFirst !== undefined)
    return await open();
  const givenUp = (awaited: string, cause: Error | undefined): Error =>
    signal?.aborted === true
      ? new CancelledError(`opening the volume, which waited for ${awaited},`, { cause: signal.reason })
      : new OpenTimeoutError(openTimeoutMs, awaited, cause === undefined ? {} : { cause });
  const onWaiting = (text: string): void => onAwaiting(awaiting(text));
  return await openWithTerms({ url, open, log, signal: limit.signal, givenUp, onWaiting });
}

function warnProcess(message: string, code: string): void {
  process.emitWarning(visible(message), { type: "HoldfastWarning", code });
}

/** The time limit of an opening, and its watch. */
interface OpeningLimit {
  /** By the clock of this process; `Infinity`: never. */
  readonly untilMs: number;
  /** Aborts then, or when the caller gives up. */
  readonly signal: AbortSignal;
  /** Takes what the opening waits for from now on. */
  readonly onAwaiting: (awaited: () => Awaited) => void;
}

/** Gives up the search at the limit. The opening then fails with its own error. */
function damageWithin<T>({ signal }: OpeningLimit, search: Promise<T>): Promise<T | undefined> {
  return unlessAborted(search, signal, () => signal.reason).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    return undefined;
  });
}

async function openOnce(url: string, options: JoinOptions, limit: OpeningLimit): Promise<Volume> {
  const { listen = DEFAULT_LISTEN_ADDRESS, fsid, signal, onLost } = options;
  checkLive(signal, "opening the volume");
  const log = options.log ?? withWaitNotices(noticeLog(url, warnProcess), warnProcess);
  if (options.name === "") throw new RangeError("a name has 1 to 128 bytes: omit it to use host/process");
  if (listen !== false) checkListenAddress(listen);
  const startTelemetry = options.usesTelemetry === false ? undefined : await findTelemetry(log);
  const open = async (): Promise<OpenedBlockDevice> => {
    const opened = await openBlockDevice(url, {
      ...(options.log === undefined ? {} : { log: options.log }),
      isReadOnly: options.isReadOnly ?? false,
      usesPageCache: options.usesPageCache ?? true,
      oneHost: isOneHost(options),
      signal: limit.signal,
    });
    return await expectDevice(opened, { url, identity: options.device });
  };
  limit.onAwaiting(awaiting(options.fence === undefined ? "its device" : "its device, or its fence"));
  const { device, fenceAgent } = await openFenced(options, { open, log, signal: limit.signal });
  try {
    if (!device.isLocal) await warnOfMount(url, log);
    // Any process that can read the volume may join it, through TLS too: the volume's key is the key of the connections.
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH, fsid);
    if (options.isReadOnly === true) {
      const read = options.isBesideMembers === true ? openNewestCommit : openReadOnly;
      return new Volume(await read(superBlock, restingPorts(device, superBlock)), device);
    }
    const { growsToBlocks, fencesFirst, givesUpJournals } = options;
    const opened = { url, device, superBlock, log };
    // An opening that is bound to fail would use up a term and a spare, and leave a journal behind.
    const knownDamage =
      givesUpJournals === undefined ? await damageWithin(limit, findKnownDamage(opened, options)) : undefined;
    if (knownDamage !== undefined && growsToBlocks === undefined && fencesFirst === undefined)
      throw knownDamage;
    const isDialled = listen !== false && options.rest?.isPrivate !== true;
    limit.onAwaiting(awaiting("its device, or the search for an address to listen at"));
    const own = isDialled
      ? { ...options, listen: await resolveListenAddress(listen, opened, limit.signal) }
      : options;
    const settings = options.usesServerThread === true ? deputySettingsOf(opened, own) : undefined;
    const thread = settings && (options.threadKeeper?.thread ?? new ServerThread());
    const forThread = thread?.prepare();
    const member = await openNodeMember(opened, own, {
      ...forThread,
      origins: originOpeners(url, openVolume),
      receipts: options.receipts,
      grower: options.grower,
      growthRoom: options.growthRoom ?? recordedGrowthRoom(url, superBlock),
      onAwaiting: limit.onAwaiting,
      ...(fenceAgent === undefined ? {} : { fenceAgent }),
      growsToBlocks,
      fencesFirst,
      givesUpJournals,
      knownDamage,
      ...(fsid === undefined ? {} : { expectedFsid: fsid }),
      ...(signal === undefined ? {} : { signal }),
      openTimeoutMs: Math.max(0, limit.untilMs - nodePorts.clock.now()),
      ...(onLost === undefined ? {} : { onLost }),
    });
    options.onMember?.(member);
    if (settings === undefined || thread === undefined)
      return new Volume(member, device, startTelemetry?.(member));
    const { threadKeeper } = options;
    const volume = new Volume(member, device, startTelemetry?.(member), (closing) => {
      if (threadKeeper === undefined || !member.ending.aborted)
        return thread.close(closing.signal, () => member.close(closing));
      thread.detach();
      return member.close(closing);
    });
    const withRoom: Principal["withRoom"] = (open) => threadKeeper?.withRoom(volume, open) ?? open();
    thread.attach(
      { member, settings, log, withRoom, onShortage: options.grower?.onShortage },
      forThread?.deputy,
    );
    return volume;
  } catch (error) {
    await device.close();
    throw error;
  }
}
