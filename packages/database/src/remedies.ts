/*
 * The one loop under `open` that makes a change again.
 *
 * `remedyFor` alone decides that a failed attempt has written nothing, and what lets the next one succeed: another membership, a larger
 * volume, or room within the limit of a dataset. The caller keeps its place in the line meanwhile.
 */
import type { Cancel } from "@holdfast/environment";
import type { Volume } from "@holdfast/volume-node";
import { Membership, type Lasting, type BoundHandle, type Work } from "@holdfast/volume-node/light";

/** What a change needs of `Growth`. */
export interface Growing {
  wrote(volume: Volume, sizeBytes: number): void;
  remedyFor(
    error: unknown,
    refused: { readonly fromBytes: number; readonly writeBytes: number },
  ): ((volume: Volume, signal: AbortSignal | undefined) => Promise<void>) | undefined;
}

/** Describes a change. */
export interface Changing {
  /**
   * "write": it makes one write of items, and no step that can fail follows that (docs/protocols/recovery.md). "repeatable": it may be done
   * twice. "bound": it belongs to one membership.
   */
  readonly kind: "write" | "repeatable" | "bound";
  /** Undefined if the volume does not grow. */
  readonly growth: Growing | undefined;
  /** About how much it writes. */
  readonly sizeBytes?: number | undefined;
  readonly signal: AbortSignal | undefined;
  /** True for an error that tells nothing about this volume's space, although it has such a code. */
  readonly isForeign?: (error: unknown) => boolean;
}

/** Makes room for a transaction that has lacked it `shortagesCount` times. Rejects if no room can be made. */
export type MakeRoom = (shortagesCount: number, signal: AbortSignal | undefined) => Promise<void>;

/** Ends a run whose writes do not fit the limit of their dataset. */
export class NoRoomSignal extends Error {
  readonly makeRoom: MakeRoom;

  constructor(makeRoom: MakeRoom) {
    super("the transaction runs again when its dataset has room");
    this.makeRoom = makeRoom;
  }
}

/** The most growths for one change. A refusal that persists after them has another cause. */
const GROWTHS_MAX = 10;

/** The attempts of one change so far. */
interface Attempts {
  growthsCount: number;
  shortagesCount: number;
}

interface Failure {
  readonly error: unknown;
  readonly membership: Membership;
  /** The size of the volume when the attempt began. */
  readonly fromBytes: number;
}

/** Makes a change. @throws {@link FullError} */
export async function change<T, R>(
  handle: Pick<Lasting<T>, "now" | "current" | "hold">,
  work: Work<T, Promise<R>>,
  changing: Changing,
): Promise<R> {
  const { growth, sizeBytes = 0, signal } = changing;
  const attempts: Attempts = { growthsCount: 0, shortagesCount: 0 };
  const release = handle.hold();
  try {
    for (;;) {
      const { value, membership } = handle.now ?? (await handle.current(signal));
      const fromBytes = membership.volume.sizeBytes;
      try {
        const result = await work(value, membership);
        growth?.wrote(membership.volume, sizeBytes);
        return result;
      } catch (error) {
        const remedy = await remedyFor({ error, membership, fromBytes }, changing, attempts);
        if (remedy === undefined) throw error;
        await remedy();
      }
    }
  } finally {
    release();
  }
}

/** Makes a change within the present membership, and again on a larger volume if it finds no room. */
export function withRoom<R>(
  volume: Volume,
  work: () => Promise<R>,
  changing: Omit<Changing, "kind">,
): Promise<R> {
  const now: BoundHandle<Volume> = { value: volume, membership: new Membership(volume) };
  const handle = { now, current: () => Promise.resolve(now), hold: (): Cancel => () => {} };
  return change(handle, work, { ...changing, kind: "bound" });
}

async function remedyFor(
  { error, membership, fromBytes }: Failure,
  { kind, growth, sizeBytes = 0, signal, isForeign }: Changing,
  attempts: Attempts,
): Promise<(() => Promise<void>) | undefined> {
  if (error instanceof NoRoomSignal) return () => error.makeRoom((attempts.shortagesCount += 1), signal);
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
  // The loop waits for the next membership.
  return mayRepeat ? () => Promise.resolve() : undefined;
}
