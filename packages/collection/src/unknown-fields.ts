/*
 * Judges the *unknown fields* of a record: those that its validator's result leaves out.
 *
 * Such a field may be stored only if the stored record has it with the same value. So an older release of a program keeps
 * the fields of a newer one, and a request cannot add or change one. The elements of an array or a set may have moved,
 * but each stored element excuses only one.
 */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import { kindOf } from "@holdfast/datasets/internal";
import { isTemporalType, temporalTextOf } from "@holdfast/values";
import { isList } from "./field-paths.ts";

/** The names and positions that lead to a value within a record. */
export type Path = readonly (string | number)[];

/** The unknown fields within a value. A "value" is such a field itself; the other types have some in their parts. */
export type Unknown = { readonly type: "value"; readonly text: string } | UnknownWithin;

interface UnknownWithin {
  readonly type: "fields" | "entries" | "elements";
  readonly parts: readonly UnknownPart[];
}

/** A field of an object, an entry of a map, or an element of an array or a set. */
export interface UnknownPart {
  readonly step: string | number;
  /** The name of a field, or the {@link textOf} of an entry's key. Empty for an element, because it may have moved. */
  readonly name: string;
  readonly unknown: Unknown;
}

/** An unknown field that the stored record does not excuse. */
export interface Unexcused {
  readonly path: Path;
  /** True if the search for the stored elements was given up at its limit. */
  readonly isGivenUp: boolean;
}

/** The places at which any element of a list has unknown fields, by the type of a value and then the name of its part. */
type Places = Map<Unknown["type"], Map<string, Places>>;

/**
 * Limit of the comparisons in the search for stored elements, which is quadratic at worst. Only an element that has
 * lost some of its unknown fields needs that search.
 */
const COMPARISONS_MAX = 2_000_000;

/** Undefined if the stored record excuses all unknown fields. */
export function firstUnexcused(unknown: Unknown, stored: unknown): Unexcused | undefined {
  const comparison = new Comparison();
  const path = comparison.firstUnexcused(unknown, stored);
  return path && { path, isGivenUp: comparison.isGivenUp };
}

/** A text that is the same for two values exactly if they are equal. The order of fields, entries and members does not count. */
export function textOf(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value !== "object" || value === null) return Object.is(value, -0) ? "-0" : String(value);
  if (Array.isArray(value)) return `[${value.map(textOf).join()}]`;
  const kind = kindOf(value);
  if (types.isDate(value)) return `${kind}(${value.getTime()})`;
  if (isTemporalType(kind)) return JSON.stringify(temporalTextOf(value));
  if (types.isRegExp(value)) return `${kind}(${JSON.stringify(String(value))})`;
  if (types.isArrayBuffer(value)) return `${kind}(${Buffer.from(value).toString("base64")})`;
  if (ArrayBuffer.isView(value))
    return `${kind}(${Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString("base64")})`;
  const members: unknown[] = types.isSet(value) || types.isMap(value) ? [...value] : Object.entries(value);
  return `${kind}(${members.map(textOf).sort().join()})`;
}

/** Compares the unknown fields of one record with its stored version. */
class Comparison {
  #searchesCount = 0;
  #comparisonsCount = 0;
  readonly #texts: Map<object, string> = new Map();
  readonly #entries: Map<object, ReadonlyMap<string, unknown>> = new Map();

  get isGivenUp(): boolean {
    return this.#comparisonsCount > COMPARISONS_MAX;
  }

  firstUnexcused(unknown: Unknown, stored: unknown): Path | undefined {
    if (this.#searchesCount > 0) this.#comparisonsCount += 1;
    if (unknown.type === "value") return this.#textOf(stored) === unknown.text ? undefined : [];
    if (unknown.type === "elements") {
      const elements = elementsOf(stored);
      const part = this.#firstUnmatched(unknown.parts, elements);
      // Within a search, only the failure counts, and not its place.
      return part && (this.#searchesCount > 0 ? [] : [part.step, ...this.#blame(part.unknown, elements)]);
    }
    for (const { step, name, unknown: own } of unknown.parts) {
      const path = this.firstUnexcused(own, this.#partOf(stored, unknown.type, name));
      if (path !== undefined) return [step, ...path];
    }
    return undefined;
  }

  /** Gives each element a stored one of its own. Those with exactly the same unknown fields are paired by a look-up. */
  #firstUnmatched(parts: readonly UnknownPart[], stored: readonly unknown[]): UnknownPart | undefined {
    if (this.#searchesCount > 0) this.#comparisonsCount += parts.length + stored.length;
    const places: Places = new Map();
    for (const { unknown } of parts) addPlaces(places, unknown);
    const positions = new Map<string, number[]>();
    for (const [at, element] of stored.entries()) {
      const summary = this.#summaryAt(places, element);
      positions.getOrInsert(summary, []).push(at);
    }
    const owners = new Map<number, Element>();
    const elements = parts.map((part) => ({ ...part, summary: summaryOf(part.unknown) }));
    const unpaired = elements.filter((part) => {
      const at = positions.get(part.summary)?.pop();
      if (at !== undefined) owners.set(at, part);
      return at === undefined;
    });
    if (unpaired.length === 0) return undefined;
    const free = new Set([...stored.keys()].filter((at) => !owners.has(at)));
    this.#searchesCount += 1;
    const unmatched = unpaired.find((part) => !this.#search(part, { stored, owners, free }));
    this.#searchesCount -= 1;
    return unmatched;
  }

  /** Finds a stored element for `first` by an augmenting path: an owner gives up its element if it can get another. */
  #search(first: Element, { stored, owners, free }: Matching): boolean {
    // Elements with equal summaries fit the same stored ones, so only one of them seeks.
    const seen = new Set([first.summary]);
    const seekers: Seeker[] = [{ part: first }];
    for (const seeker of seekers) {
      const fits = (at: number): boolean => !this.firstUnexcused(seeker.part.unknown, stored[at]);
      for (const at of free) {
        if (this.isGivenUp) return false;
        if (!fits(at)) continue;
        free.delete(at);
        owners.set(at, seeker.part);
        for (let { yields } = seeker; yields; { yields } = yields.to) owners.set(yields.at, yields.to.part);
        return true;
      }
      for (const [at, part] of owners) {
        if (this.isGivenUp) return false;
        if (seen.has(part.summary)) this.#comparisonsCount += 1;
        else if (fits(at) && seen.add(part.summary)) seekers.push({ part, yields: { at, to: seeker } });
      }
    }
    return false;
  }

  /** The unknown field to name for an element without a match: one that no stored element has, or else the first. */
  #blame(unknown: Unknown, stored: readonly unknown[]): Path {
    const paths = this.#pathsOf(unknown, stored);
    let first: Path | undefined;
    for (const { path, isStored } of paths) {
      if (!isStored) return path;
      first ??= path;
      if (this.isGivenUp) break;
    }
    return first ?? [];
  }

  *#pathsOf(unknown: Unknown, stored: readonly unknown[]): Generator<{ path: Path; isStored: boolean }> {
    this.#comparisonsCount += stored.length;
    if (unknown.type === "value")
      return yield { path: [], isStored: stored.some((value) => this.#textOf(value) === unknown.text) };
    const { type, parts } = unknown;
    const elements = type === "elements" ? stored.flatMap(elementsOf) : undefined;
    for (const { step, name, unknown: own } of parts)
      for (const found of this.#pathsOf(
        own,
        elements ?? stored.map((value) => this.#partOf(value, type, name)),
      ))
        yield { ...found, path: [step, ...found.path] };
  }

  /** What {@link summaryOf} gives for an element whose unknown fields are all that `stored` has at these places. */
  #summaryAt(places: Places, stored: unknown): string {
    if (stored === undefined) return "";
    if (places.has("value")) return this.#textOf(stored);
    const type = isList(stored) ? "elements" : types.isMap(stored) ? "entries" : "fields";
    const inner = places.get(type);
    if (inner === undefined) return "";
    const parts = this.#partsOf(stored).map(([name, part]): Summarized => {
      const own = inner.get(name);
      return [name, own === undefined ? "" : this.#summaryAt(own, part)];
    });
    return joined(type, parts);
  }

  #partsOf(value: unknown): (readonly [string, unknown])[] {
    if (isList(value)) return Array.from(value, (element) => ["", element]);
    return types.isMap(value) ? [...this.#entriesOf(value)] : isObject(value) ? Object.entries(value) : [];
  }

  #partOf(value: unknown, type: UnknownWithin["type"], name: string): unknown {
    if (type === "entries") return types.isMap(value) ? this.#entriesOf(value).get(name) : undefined;
    return isObject(value) && Object.hasOwn(value, name) ? Reflect.get(value, name) : undefined;
  }

  #entriesOf(map: ReadonlyMap<unknown, unknown>): ReadonlyMap<string, unknown> {
    return this.#entries.getOrInsertComputed(
      map,
      () => new Map(Array.from(map, ([key, own]) => [textOf(key), own])),
    );
  }

  #textOf(value: unknown): string {
    if (typeof value !== "object" || value === null) return textOf(value);
    return this.#texts.getOrInsertComputed(value, () => textOf(value));
  }
}

/** An element with the {@link summaryOf} of its unknown fields. */
type Element = UnknownPart & { readonly summary: string };

/** Which element owns which stored one, by the position of the latter. */
interface Matching {
  readonly stored: readonly unknown[];
  readonly owners: Map<number, Element>;
  readonly free: Set<number>;
}

/** An element that looks for a stored one. If it succeeds, it yields its present one to an earlier seeker. */
interface Seeker {
  readonly part: Element;
  readonly yields?: { readonly at: number; readonly to: Seeker };
}

type Summarized = readonly [name: string, summary: string];

/** A text of all unknown fields within a value, in which the order of elements does not count. */
function summaryOf(unknown: Unknown): string {
  if (unknown.type === "value") return unknown.text;
  return joined(
    unknown.type,
    unknown.parts.map(({ name, unknown: own }) => [name, summaryOf(own)]),
  );
}

function joined(type: UnknownWithin["type"], parts: readonly Summarized[]): string {
  const texts = parts
    .filter(([, text]) => text !== "")
    .map(([name, text]) => `${JSON.stringify(name)}:${text}`);
  return texts.length === 0 ? "" : `${type}{${texts.sort().join()}}`;
}

function addPlaces(places: Places, unknown: Unknown): void {
  const inner = places.getOrInsertComputed(unknown.type, () => new Map<string, Places>());
  for (const { name, unknown: own } of unknown.type === "value" ? [] : unknown.parts) {
    const below: Places = inner.getOrInsertComputed(name, () => new Map());
    addPlaces(below, own);
  }
}

function elementsOf(value: unknown): unknown[] {
  return isList(value) ? [...value] : [];
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null && kindOf(value) === "Object";
}
