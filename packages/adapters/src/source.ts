/* The location of an adapter's items: the first argument of its constructor. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { checkText, type OptionChecks, optionsOf, wrongType } from "@holdfast/environment/internal";
import { refusalOf } from "@holdfast/datasets/internal";
import { type Database, DURABILITY_OPTIONS, type DurabilityOptions } from "@holdfast/database";

/** A handle returned by `open`, or a promise of one. */
export type SourceHandle = Database | PromiseLike<Database>;

/** A location as `open` takes it, or a handle. */
export type Source = string | URL | SourceHandle;

/** The options that all adapters have. */
export interface SourceOptions extends DurabilityOptions {
  /** The location of the database. The adapter opens the database, and closes it when the adapter is closed. */
  readonly location?: string | URL | undefined;
  /** An open database, as an alternative to `location`. The adapter does not close it. */
  readonly db?: SourceHandle | undefined;
  /** The name of the dataset. By default it is the name of the framework's package. */
  readonly dataset?: string | undefined;
}

/** The options that may follow a {@link Source}. */
export type OtherOptions<Options> = Omit<Options, "location" | "db">;

/** The checks of {@link SourceOptions}. */
export const SOURCE_OPTIONS: OptionChecks<SourceOptions> = {
  location(name, value) {
    if (!isLocation(value)) throw wrongType(name, 'a folder, a volume\'s path or URL, or ":memory:"', value);
  },
  db(name, value) {
    if (!isHandle(value)) throw wrongType(name, "a handle returned by open", value);
  },
  dataset: checkText,
  ...DURABILITY_OPTIONS,
};

/** The checked arguments of a constructor, which takes a source and options, or options alone. */
export function argumentsOf<Options extends SourceOptions>(
  [first, second]: readonly [Source | Options, OtherOptions<Options> | undefined],
  checks: OptionChecks<Options>,
): Options & { readonly source: Source } {
  const isSource = isLocation(first) || isHandle(first);
  const isOptions = typeof first === "object" && first !== null && !("createDataset" in first);
  if (!isSource && !isOptions)
    throw wrongType("the first argument", "a location, a handle returned by open, or options", first);
  if (!isSource && second !== undefined) throw new TypeError("options must be in one argument");
  // The checks reject any value of another type.
  const options = optionsOf((isSource ? second : first) as Options | undefined, checks);
  const [source, other] = [isSource ? first : undefined, options.location, options.db].filter(
    (given) => given !== undefined,
  );
  if (source === undefined || other !== undefined)
    throw new TypeError('a store needs one "location", such as "./data", or one "db"');
  return { ...options, source };
}

/** Refuses a handle with a codec. That may encrypt, and an adapter stores its values without it. */
export function checkNoCodec(source: Source): void {
  if (Reflect.get(Object(source), "hasCodec") !== true) return;
  const text =
    "does not inherit the codec of open(), and would store clear text: to allow that, pass the location, or a handle that was opened without the codec";
  throw refusalOf({ code: "mistake.encoding", text }, "the store");
}

/** A URL may be of another realm, as under Jest. */
export function isLocation(value: unknown): value is string | URL {
  return typeof value === "string" ? value !== "" : typeof Reflect.get(Object(value), "href") === "string";
}

/**
 * False only if two sources are known to be different databases. The databases may not be open yet, so only two
 * locations or two handles can be compared.
 */
export function mayBeSame(one: Source, other: Source): boolean {
  if (isLocation(one) && isLocation(other)) return pathOf(one) === pathOf(other);
  const [oneUrl, otherUrl]: unknown[] = [one, other].map((source) =>
    Reflect.get(Object(source), "volumeUrl"),
  );
  return oneUrl === undefined || otherUrl === undefined || oneUrl === otherUrl;
}

function pathOf(location: string | URL): string {
  const text = String(location);
  return resolve(text.startsWith("file:") ? fileURLToPath(text) : text);
}

/** Checks the methods, because the handle may come from another copy of this package. */
function isHandle(value: unknown): value is SourceHandle {
  const has = (method: string): boolean => typeof Reflect.get(Object(value), method) === "function";
  return has("then") || (has("dataset") && has("put"));
}
