/*
 * The only retry loop for the writes of `open`.
 *
 * `remedyFor` alone decides that a failed attempt has written nothing, and what lets the next one succeed: another membership, a larger
 * volume, room within the limit of a dataset, or an index that is built again. The caller keeps its place in the call order meanwhile.
 */
import { type Cancel, cancellable, isError } from "@holdfast/environment/internal";
import { OutcomeUnknownError } from "@holdfast/item-store";
import {
  type BoundHandle,
  type Lasting,
  Membership,
  ReopeningError,
  type VolumePort,
  type Work,
} from "@holdfast/volume-node";

/** The methods of `Growth` that the retry loop uses. */
export interface Growing {
  wrote(volume: VolumePort, sizeBytes: number): void;
  remedyFor(
    error: unknown,
    refused: { readonly fromBytes: number; readonly writeBytes: number },
  ): ((volume: VolumePort, signal: AbortSignal | undefined) => Promise<void>) | undefined;
}

/** Describes a write to the retry loop: when it may be repeated, and how the volume can grow for it. */
export interface Changing {
  /**
   * Decides whether the change is retried after a rejoin. A "write" is retried if it is known to be unwritten; it must make one write of
   * items, with no fallible step after it (docs/internals/protocols/recovery.md). A "repeatable" change is idempotent, and always retried. So is
   * a "preparing" one, whose effect the program cannot see. A "bound" change never is.
   */
  readonly kind: "write" | "repeatable" | "preparing" | "bound";
  /** The object that enlarges the volume if the write finds no room. Undefined if the volume has a fixed size. */
  readonly growth: Growing | undefined;
  /** The approximate size of the write. */
  readonly sizeBytes?: number | undefined;
  readonly signal: AbortSignal | undefined;
  /** True for an out-of-space error that does not come from this change, so that growing would not help. */
  readonly isForeign?: (error: unknown) => boolean;
}

/** Makes room for a transaction that has lacked it `shortagesCount` times. Rejects if no room can be made. */
export type MakeRoom = (shortagesCount: number, signal: AbortSignal | undefined) => Promise<void>;

/** Aborts an attempt of a transaction whose writes do not fit the limit of their dataset. */
export class NoRoomSignal extends Error {
  readonly makeRoom: MakeRoom;

  constructor(makeRoom: MakeRoom) {
    super("the transaction runs again when its dataset has room");
    this.makeRoom = makeRoom;
  }
}

/** The maximum number of growths for one change. A refusal that persists after them has another cause. */
const GROWTHS_MAX = 10;

/**
 * How often one write may be retried after a repair, such as the rebuild of a missing index. More would mean that
 * another process keeps undoing the repairs.
 */
const REPAIRS_MAX = 3;

const repairs: WeakMap<Error, Promise<void>> = new WeakMap();

/**
 * Attaches a running repair, such as the rebuild of a missing index, to an error. A transaction that fails with this
 * error waits for the repair, and runs again. If the repair fails, so does the transaction.
 */
export function repeatAfter(error: Error, repair: Promise<void>): void {
  repairs.set(error, repair);
}

/**
 * Runs a transaction of a client without the disk, and runs it again after a repair that its error carries, such as the
 * rebuild of a missing index.
 */
export async function withRepairs<R>(
  transact: () => Promise<R>,
  signal: AbortSignal | undefined,
): Promise<R> {
  for (let repairsCount = 0; ; repairsCount += 1) {
    try {
      return await transact();
    } catch (error) {
      const repair = isError(error) ? repairs.get(error) : undefined;
      if (repair === undefined || repairsCount === REPAIRS_MAX) throw error;
      await cancellable(repair, signal, "the write");
    }
  }
}

/** How often one write has been retried so far, by remedy. */
interface Attempts {
  growthsCount: number;
  shortagesCount: number;
  repairsCount: number;
}

interface Failure {
  readonly error: unknown;
  readonly membership: Membership;
  /** The size of the volume when the attempt began. */
  readonly fromBytes: number;
}

/**
 * Runs a change, and retries it as long as a remedy applies.
 * @throws {@link FullError} if the volume cannot grow.
 */
export async function change<T, R>(
  handle: Pick<Lasting<T>, "now" | "current" | "hold">,
  work: Work<T, Promise<R>>,
  changing: Changing,
): Promise<R> {
  const { growth, sizeBytes = 0, signal } = changing;
  const attempts: Attempts = { growthsCount: 0, shortagesCount: 0, repairsCount: 0 };
  const release = handle.hold();
  let mayBeDone = false;
  try {
    for (;;) {
      const { value, membership } = handle.now ?? (await handle.current(signal));
      const doubt = membership.beforeWrite?.();
      if (doubt !== undefined) await cancellable(doubt, signal, "the write");
      const fromBytes = membership.volume.sizeBytes;
      try {
        const result = await work(value, membership);
        growth?.wrote(membership.volume, sizeBytes);
        return result;
      } catch (error) {
        const remedy = await remedyFor({ error, membership, fromBytes }, changing, attempts);
        if (remedy === undefined) throw error;
        mayBeDone ||= changing.kind === "repeatable" && membership.isOver;
        await remedy();
      }
    }
  } catch (error) {
    throw mayBeDone ? afterAttempt(error) : error;
  } finally {
    release();
  }
}

/**
 * Converts the error of a retry into "outcome unknown" if the disk has failed. The earlier attempt may have taken
 * effect, so the refusal of the retry does not prove that nothing was written.
 */
export function afterAttempt(error: unknown): unknown {
  if (!(error instanceof ReopeningError)) return error;
  return new OutcomeUnknownError(0n, { cause: error.cause }, "under way when the disk failed");
}

/** Makes a change within the present membership, and again on a larger volume if it finds no room. */
export function withRoom<R>(
  volume: VolumePort,
  work: () => Promise<R>,
  changing: Omit<Changing, "kind">,
): Promise<R> {
  const now: BoundHandle<VolumePort> = { value: volume, membership: new Membership(volume) };
  const handle = { now, current: () => Promise.resolve(now), hold: (): Cancel => () => {} };
  return change(handle, work, { ...changing, kind: "bound" });
}

async function remedyFor(
  { error, membership, fromBytes }: Failure,
  { kind, growth, sizeBytes = 0, signal, isForeign }: Changing,
  attempts: Attempts,
): Promise<(() => Promise<void>) | undefined> {
  if (error instanceof NoRoomSignal) return () => error.makeRoom((attempts.shortagesCount += 1), signal);
  const repair = isError(error) ? repairs.get(error) : undefined;
  if (repair !== undefined && (attempts.repairsCount += 1) <= REPAIRS_MAX)
    return () => cancellable(repair, signal, "the write");
  const mayGrow = attempts.growthsCount < GROWTHS_MAX && isForeign?.(error) !== true;
  const grow = mayGrow ? growth?.remedyFor(error, { fromBytes, writeBytes: sizeBytes }) : undefined;
  if (grow !== undefined) {
    attempts.growthsCount += 1;
    return () =>
      grow(membership.volume, signal).catch(async (failure: unknown) => {
        if (kind === "bound" || !(await membership.isLostWith(failure))) throw failure;
      });
  }
  if (kind === "bound") return undefined;
  const mayRepeat = await (kind === "write"
    ? membership.isUnwrittenWith(error)
    : membership.isLostWith(error));
  // If the write may be repeated after the loss of the membership, the remedy does nothing: the retry loop itself waits
  // for the next membership.
  return mayRepeat ? () => Promise.resolve() : undefined;
}
