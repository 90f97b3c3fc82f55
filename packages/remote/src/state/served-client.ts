/* What a member keeps for the session of one client. */
import { type Clock, invariant, onAbort } from "@holdfast/environment/internal";
import {
  type Dataset,
  type DatasetReadView,
  portOf,
  type Snapshot,
  takeReadView,
} from "@holdfast/datasets/internal";
import type { Entry, ItemOwner } from "@holdfast/item-store/internal";
import type { OpenObject } from "@holdfast/object-store";
import { FORMAT_VERSION } from "@holdfast/volume/internal";
import { overLimit } from "../errors.ts";
import {
  type ListenerLimits,
  LOCAL_LIMITS,
  OPEN_OBJECTS_MAX,
  type StepSize,
  TRANSACTIONS_MAX,
} from "../limits.ts";
import { ScanPage, Source } from "../messages/item-messages.ts";
import type { Rights } from "../rights.ts";
import type { Allowance } from "./allowance.ts";
import type { OpenScans } from "./open-scans.ts";
import { Openings } from "./openings.ts";
import type { ServedTransaction } from "./served-transaction.ts";
import type { Host, ServedVolume, ServingMember } from "./served-volume.ts";

/** The limits and resources that a session provides to its client. */
export interface SessionParts {
  /** Undefined for a caller in this process. */
  readonly limits: ListenerLimits | undefined;
  readonly transactionBytes: Allowance;
  readonly scans: OpenScans;
  readonly onIntroduced: (lessee: bigint, session: number) => void;
}

/** The number of a call that opens something, and the signal that closes it. */
interface Opener {
  readonly handle: number;
  readonly signal: AbortSignal;
}

/** Things that calls have opened, by the numbers of these calls. */
class Handles<T> {
  readonly #open: Map<number, T> = new Map();
  readonly #countMax: number;
  readonly #what: string;

  constructor(countMax: number, what: string) {
    this.#countMax = countMax;
    this.#what = what;
  }

  /** Keeps the result of `make` until the call is dropped. */
  keep({ handle, signal }: Opener, make: () => T): void {
    if (this.#open.size >= this.#countMax) throw overLimit(this.#countMax, `${this.#what} of one client`);
    this.#open.set(handle, make());
    onAbort(signal, () => this.#open.delete(handle));
  }

  has(handle: number): boolean {
    return this.#open.has(handle);
  }

  get(handle: number): T {
    const thing = this.#open.get(handle);
    if (thing === undefined) throw new RangeError(`none of the ${this.#what} has the handle ${handle}`);
    return thing;
  }
}

/** One client at a member. */
export class ServedClient {
  readonly volume: ServedVolume;
  readonly clock: Clock;
  readonly rights: Rights;
  readonly openings: Openings;
  /** Owns its ephemeral items. Undefined for a local caller, whose items end with the member. */
  readonly owner: ItemOwner | undefined;
  readonly transactions: Handles<ServedTransaction> = new Handles(TRANSACTIONS_MAX, "open transactions");
  readonly transactionBytes: Allowance;
  readonly scans: OpenScans;
  readonly objects: Handles<OpenObject> = new Handles(OPEN_OBJECTS_MAX, "open objects");
  /** Its number for named locks; undefined before it has introduced itself. */
  lessee: bigint | undefined;
  /** The highest format whose data it can keep. */
  formatVersion: number = FORMAT_VERSION;
  readonly #limits: ListenerLimits | undefined;
  readonly #member: ServingMember | undefined;
  readonly #onIntroduced: (lessee: bigint, session: number) => void;
  #lastPrepared: Promise<unknown> = Promise.resolve();

  constructor(
    { volume, member, clock }: Host,
    rights: Rights,
    { limits, transactionBytes, scans, onIntroduced }: SessionParts,
  ) {
    this.volume = volume;
    this.clock = clock;
    this.#member = member;
    this.rights = rights;
    this.openings = new Openings(volume);
    this.owner = member && volume.itemOwner();
    this.transactionBytes = transactionBytes;
    this.scans = scans;
    this.#limits = limits;
    this.#onIntroduced = onIntroduced;
  }

  /** @throws TypeError for a local caller. */
  get member(): ServingMember {
    return this.#member ?? refuseLocal();
  }

  /** The owner of its ephemeral items. @throws TypeError for a local caller. */
  ownItems(): ItemOwner {
    return this.owner ?? refuseLocal();
  }

  /** Only the first introduction counts. */
  introduce(lessee: bigint, session: number): void {
    if (this.lessee !== undefined) return;
    this.lessee = lessee;
    this.#onIntroduced(lessee, session);
  }

  /** Resolves after the preparations of earlier writes and steps of transactions. A long one would otherwise let a later call reach the store first. */
  inOrder<T>(preparing: Promise<T>): Promise<T> {
    const prepared = Promise.allSettled([this.#lastPrepared, preparing]).then(() => preparing);
    // Without the result, which may have megabytes.
    this.#lastPrepared = Promise.allSettled([prepared]).then(() => {});
    return prepared;
  }

  /** What a read names. A look-up of a name takes time, so the read must not pass the writes before it. */
  items(source: Source): Promise<Dataset | Snapshot> {
    const opening = this.openings.items(source);
    return source.dataset.id === undefined ? this.inOrder(opening) : opening;
  }

  /** One step of a deletion. */
  get step(): StepSize {
    return (this.#limits ?? LOCAL_LIMITS).step;
  }

  /** The first answer of a scan. Unless that is the last, the scan stays open until the call is dropped. */
  async openScan(
    pages: AsyncIterable<readonly Entry[]>,
    { isCount }: { readonly isCount: boolean },
    { handle, signal }: Opener,
  ): Promise<ScanPage> {
    const first = await this.scans.open(handle, pages, {
      size: this.#limits?.[isCount ? "step" : "page"],
      isCount,
    });
    if (!first.isLast) onAbort(signal, () => void this.scans.close(handle));
    return first;
  }

  /** Takes a read view of a member's dataset. It stays open until the call is dropped. */
  async openReadView(items: Dataset, { handle, signal }: Opener): Promise<DatasetReadView> {
    const readView = await takeReadView(portOf(items), signal);
    invariant(readView !== undefined, "a member's dataset has read views");
    this.scans.hold(handle, readView);
    onAbort(signal, () => void this.scans.close(handle));
    return readView;
  }

  /** True if the call with this number has left something open. */
  keeps(handle: number): boolean {
    return this.transactions.has(handle) || this.objects.has(handle) || this.scans.has(handle);
  }
}

function refuseLocal(): never {
  throw new TypeError("only a client with a key can make this call");
}
