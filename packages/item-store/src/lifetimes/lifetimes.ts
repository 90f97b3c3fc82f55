/*
 * Gives items their lifetimes, and decides whether they have ended (docs/protocols/lifetimes.md).
 *
 * Z2: each read judges an item after fetching it. So an ended item is absent at once, however late the reaper deletes it.
 */
import { type Clock, copyBytes } from "@holdfast/environment";
import { hasLifetime, type Lifetime, LIFETIME_BYTES, readLifetime } from "@holdfast/segment";
import { ValueTooLongError } from "../errors.ts";
import { ITEM_VALUE_BYTES_MAX } from "../item-table.ts";
import type { ScanItem } from "../page.ts";
import { isPermanent, TIME_MS_MAX } from "./lifetime-arguments.ts";
import { fieldsOf, storedValueOf, userValueOf } from "./stored-value.ts";
import type { EntryLifetime, ItemLifetime, LifetimeOptions, Owners } from "./types.ts";

/** What had ended at one moment. */
export interface Ends {
  readonly nowMs: number;
  readonly owners: ReadonlySet<bigint>;
}

/** What {@link Lifetimes} works with. */
export interface LifetimesOptions {
  readonly clock: Pick<Clock, "wallMs">;
  /** Without it every owner has ended, as on a volume at rest, and no lifetime can be written. */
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
  /** For a store without a clock, to which every time has passed. */
  static readonly NONE: Lifetimes = new Lifetimes({ clock: { wallMs: () => Number.MAX_SAFE_INTEGER } });
  readonly #options: LifetimesOptions;

  constructor(options: LifetimesOptions) {
    this.#options = options;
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
      owner: ephemeral === false ? undefined : owners.claim(ephemeral),
    };
  }

  /** The value to store. @throws {@link ValueTooLongError} if it leaves no room for its lifetime. */
  wrap(value: Uint8Array, options: LifetimeOptions): Uint8Array {
    if (isPermanent(options) && !hasLifetime(value)) return value;
    const bytesMax =
      Math.min(this.#options.valueBytesMax?.() ?? Infinity, ITEM_VALUE_BYTES_MAX) - LIFETIME_BYTES;
    if (value.length > bytesMax) throw new ValueTooLongError(value.length, bytesMax);
    return storedValueOf(value, this.begin(options));
  }

  /** The user's part of a stored value, which is absent if the item has ended. Undefined if that depends on an owner. */
  tryOpen(stored: Uint8Array | undefined): { readonly value: Uint8Array | undefined } | undefined {
    if (!hasLifetime(stored)) return { value: stored };
    const { endMs, owner } = readLifetime(stored);
    if (endMs <= this.#options.clock.wallMs()) return { value: undefined };
    return owner === undefined ? { value: userValueOf(stored) } : undefined;
  }

  /** Lends the user's part of a lent value to `read`; undefined if the item has ended. */
  open<T>(
    stored: Uint8Array | undefined,
    read: (value: Uint8Array | undefined) => T,
    signal: Signal,
  ): T | Promise<T> {
    if (!hasLifetime(stored)) return read(stored);
    const known = this.tryOpen(stored);
    if (known !== undefined) return read(known.value);
    const kept = copyBytes(userValueOf(stored));
    return this.describe(stored, signal).then((lifetime) => read(lifetime && kept));
  }

  /** What remains of an item's life; undefined if it is absent or has ended. The value is read before the call returns. */
  async describe(stored: Uint8Array | undefined, signal: Signal): Promise<ItemLifetime | undefined> {
    if (!hasLifetime(stored)) return stored && { ephemeral: false };
    const lifetime = readLifetime(stored);
    const { endMs, owner } = lifetime;
    const ends = await this.ends(new Set(owner === undefined ? [] : [owner]), signal);
    if (hasEnded(lifetime, ends)) return undefined;
    const ephemeral = owner !== undefined;
    return endMs === Infinity
      ? { ephemeral }
      : { expiresMs: Math.ceil(endMs - ends.nowMs), expiresAtMs: endMs, ephemeral };
  }

  /** The ends that concern a page; undefined if none of its items has a lifetime. */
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
