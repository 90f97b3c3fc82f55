/*
 * Gives items their lifetimes, and decides whether they have ended (docs/internals/protocols/lifetimes.md).
 *
 * Each read checks the expiry of the item that it has fetched (Z2). So an ended item is absent at once, however late the reaper deletes it.
 *
 * An item that is alive after the fetch was alive at the fetch too (Z12). An item that has ended afterwards may have been renewed in
 * between, so its end counts only for a row that was fetched after the end was known.
 */
import type { Clock } from "@holdfast/environment/internal";
import { hasLifetime, type Lifetime, readLifetime } from "@holdfast/segment/internal";
import { ITEM_VALUE_BYTES_MAX } from "../types/operation.ts";
import { checkLengthWithLifetime } from "../keys/value-limit.ts";
import type { ScanItem } from "../types/items.ts";
import { isPermanent, TIME_MS_MAX } from "./lifetime-arguments.ts";
import { fieldsOf, storedValueOf, userValueOf } from "./stored-value.ts";
import type { Census, EntryLifetime, ItemLifetime, LifetimeOptions, Owners } from "../types/lifetimes.ts";

/** The facts that decide expiry at one moment: the time, and the owners of ephemeral items that have ended. */
export interface Ends {
  readonly nowMs: number;
  readonly owners: ReadonlySet<bigint>;
}

/** The dependencies of {@link Lifetimes}. */
export interface LifetimesOptions {
  readonly clock: Pick<Clock, "wallMs">;
  /**
   * Tracks the owners of ephemeral items. If absent, every owner counts as ended, as on a volume at rest, and no
   * lifetime can be written.
   */
  readonly owners?: Owners | undefined;
  readonly valueBytesMax?: () => number;
}

type Signal = AbortSignal | undefined;

/** True if an item with this lifetime is absent. */
export function hasEnded({ endMs, owner }: Lifetime, { nowMs, owners }: Ends): boolean {
  return endMs <= nowMs || (owner !== undefined && owners.has(owner));
}

/** The entry for a stored value; undefined if it has ended. `ends` is what {@link Lifetimes.endsOf} found for its page. */
export function entryOf(
  key: Uint8Array,
  stored: Uint8Array,
  ends: Ends | undefined,
): (ScanItem & EntryLifetime) | undefined {
  if (ends === undefined || !hasLifetime(stored)) return { key, value: stored };
  const lifetime = readLifetime(stored);
  return hasEnded(lifetime, ends) ? undefined : { key, value: userValueOf(stored), ...fieldsOf(lifetime) };
}

/** The lifetimes of one store. */
export class Lifetimes {
  /** For a store without a clock. It treats every item with a lifetime as expired. */
  static readonly NONE: Lifetimes = new Lifetimes({ clock: { wallMs: () => Number.MAX_SAFE_INTEGER } });
  readonly #options: LifetimesOptions;

  constructor(options: LifetimesOptions) {
    this.#options = options;
  }

  /** The current time of the clock by which items expire. */
  get nowMs(): number {
    return this.#options.clock.wallMs();
  }

  /** The lifetime that checked options ask for. */
  begin(options: LifetimeOptions): Lifetime | undefined {
    if (isPermanent(options)) return undefined;
    const { clock, owners } = this.#options;
    if (owners === undefined) throw new TypeError("only a member of a volume can give an item a lifetime");
    const { expiresMs = Infinity, expiresAtMs = clock.wallMs() + expiresMs, ephemeral = false } = options;
    return {
      endMs:
        expiresAtMs === Infinity ? Infinity : Math.min(Math.max(1, Math.floor(expiresAtMs)), TIME_MS_MAX),
      owner: ephemeral === false ? undefined : owners.enlist(ephemeral),
    };
  }

  /** The value to store. @throws {@link ValueTooLongError} if it leaves no room for its lifetime. */
  wrap(value: Uint8Array, options: LifetimeOptions): Uint8Array {
    if (isPermanent(options) && !hasLifetime(value)) return value;
    checkLengthWithLifetime(value, this.#options.valueBytesMax?.() ?? ITEM_VALUE_BYTES_MAX);
    return storedValueOf(value, this.begin(options));
  }

  /** True if a fetched row needs no further check: it is absent, permanent, or unexpired and not ephemeral. */
  isPlain(stored: Uint8Array | undefined): boolean {
    if (!hasLifetime(stored)) return true;
    const { endMs, owner } = readLifetime(stored);
    return owner === undefined && this.nowMs < endMs;
  }

  /**
   * Returns a fetched row if it is alive, and undefined otherwise. An expired row is read again, in case it was
   * renewed.
   *
   * @param stored - Must not be a borrowed view. The same holds for the result of `readAgain`.
   */
  async living(
    stored: Uint8Array | undefined,
    {
      readAgain,
      signal,
    }: { readonly readAgain: () => Promise<Uint8Array | undefined>; readonly signal: Signal },
  ): Promise<Uint8Array | undefined> {
    let row = stored;
    let known: Ends | undefined;
    while (hasLifetime(row)) {
      const lifetime = readLifetime(row);
      if (known !== undefined && hasEnded(lifetime, known)) return undefined;
      const ends = await this.ends(new Set(lifetime.owner === undefined ? [] : [lifetime.owner]), signal);
      // The time of the first check is kept. Otherwise renewals with a lifetime shorter than a read could keep this
      // loop going.
      known = { nowMs: known?.nowMs ?? ends.nowMs, owners: ends.owners };
      if (!hasEnded(lifetime, known)) break;
      row = await readAgain();
    }
    return row;
  }

  /** The remaining lifetime of an item that was found alive. */
  remaining(stored: Uint8Array): ItemLifetime {
    if (!hasLifetime(stored)) return { ephemeral: false };
    const { endMs, owner } = readLifetime(stored);
    const ephemeral = owner !== undefined;
    if (endMs === Infinity) return { ephemeral };
    return { expiresMs: Math.max(1, Math.ceil(endMs - this.nowMs)), expiresAtMs: endMs, ephemeral };
  }

  /** Captures which owners of ephemeral items are alive, at one moment during the call. */
  async census(signal: Signal): Promise<Census> {
    const { owners } = this.#options;
    return (await owners?.census?.(signal)) ?? { hasEnded: () => (owners === undefined ? true : undefined) };
  }

  /** The time and the ended owners by which to filter a page; undefined if none of its items has a lifetime. */
  endsOf(page: readonly ScanItem[], signal: Signal): Promise<Ends> | undefined {
    let owners: Set<bigint> | undefined;
    for (const { value } of page) {
      if (!hasLifetime(value)) continue;
      owners ??= new Set();
      const { owner } = readLifetime(value);
      if (owner !== undefined) owners.add(owner);
    }
    return owners && this.ends(owners, signal);
  }

  /** The time, and which of these owners have ended. */
  async ends(asked: ReadonlySet<bigint>, signal: Signal): Promise<Ends> {
    const { clock, owners } = this.#options;
    const ended = owners === undefined || asked.size === 0 ? asked : await owners.findEnded(asked, signal);
    return { nowMs: clock.wallMs(), owners: ended };
  }
}
