/*
 * Chooses the encoding that a database records in its dataset, so that handles of `open` do not misread its values.
 *
 * abstract-level passes on only encoded values, and JSON then looks like any text. So the choice follows the encodings that the database
 * and its sublevels were made with.
 */
import type { Bytes } from "@holdfast/item-store";
import type { Family, FirstWrite } from "@holdfast/values";

/** The part of a database or a sublevel that tells of encodings. */
export interface EncodedLevel {
  valueEncoding(): { readonly commonName: string };
}

/** An encoded entry. */
export interface Put {
  readonly key: Bytes;
  readonly value: Bytes;
}

const FAMILIES: ReadonlyMap<string, Family> = new Map([
  ["json", "json"],
  ["utf8", "text"],
  ["buffer", "bytes"],
  ["view", "bytes"],
  ["hex", "bytes"],
  ["base64", "bytes"],
]);

/** The encodings of one database and of its sublevels. */
export class LevelEncodings {
  readonly #own: Family;
  /** Undefined unless the program has passed the option `valueEncoding`. */
  readonly #named: Family | undefined;
  readonly #ofSublevels: Set<Family> = new Set();
  /** The characters with which the keys of sublevels begin. */
  readonly #separators: Set<number> = new Set();

  constructor(level: EncodedLevel, { valueEncoding }: { readonly valueEncoding?: unknown }) {
    this.#own = familyOf(level);
    this.#named = valueEncoding === undefined ? undefined : this.#own;
    this.#follow(level);
  }

  /** What an import records. It copies bytes, so only the program can say what they are. */
  get ofImport(): FirstWrite | undefined {
    return this.#named && { family: this.#named, isNamed: true };
  }

  /** What a first write records. A database that only holds sublevels has no values in its own encoding. */
  of(puts: readonly Put[]): FirstWrite | undefined {
    if (puts.length === 0) return undefined;
    const families = new Set(this.#ofSublevels);
    for (const { key, value } of puts) {
      const first = typeof key === "string" ? key.charCodeAt(0) : key[0];
      if (first === undefined || !this.#separators.has(first)) families.add(this.#own);
      // The call may have named an encoding of its own.
      if (typeof value !== "string" && !families.has("codec")) families.add("bytes");
    }
    // JSON is text too, and bytes hold every value.
    if (families.has("text")) families.delete("json");
    const [family = "bytes"] = families.size === 1 ? families : [];
    return { family, isNamed: family === this.#named };
  }

  /** Wraps the method by which abstract-level makes sublevels. Its hook `newsub` must stay empty for the program. */
  #follow(level: EncodedLevel): void {
    const make: (...given: unknown[]) => EncodedLevel & { readonly prefix: string } = Reflect.get(
      level,
      "_sublevel",
    );
    const value: typeof make = (...given) => {
      const sublevel = make.apply(level, given);
      this.#ofSublevels.add(familyOf(sublevel));
      this.#separators.add(sublevel.prefix.charCodeAt(0));
      this.#follow(sublevel);
      return sublevel;
    };
    Object.defineProperty(level, "_sublevel", { value, writable: true, configurable: true });
  }
}

function familyOf(level: EncodedLevel): Family {
  return FAMILIES.get(level.valueEncoding().commonName) ?? "codec";
}
