/* Notices when imported records would be missing from an index, or would sort apart from its other values. */
import { isMisspelling } from "@holdfast/environment/internal";
import { looksLikeDate } from "./cell-dates.ts";
import { shortened, type SourceRecord } from "./source-record.ts";

/** An index of the collection that an import fills. */
export interface FittedIndex {
  readonly name: string;
  readonly fields: readonly string[];
  /** A few of its records by their keys. They tell the types that it holds. */
  readonly sample: ReadonlyMap<string, unknown>;
}

type Kind = "text" | "numbers" | "dates" | "booleans";

interface Field {
  readonly path: string;
  readonly steps: readonly string[];
  readonly index: string;
  /** The types of the sampled records that the import has not replaced. */
  readonly held: Map<string, Kind | undefined>;
  readonly imported: Set<Kind>;
  /** The imported strings that are not empty, by what they look like. */
  readonly looks: Record<Kind, number>;
  presentCount: number;
  missingCount: number;
  near: string | undefined;
}

/** The records without a field that are searched for a similar name. */
const SEARCHED_MAX = 1000;

/** A code such as 007 is text. */
const NUMBER = /^[-+−]?(?!0\d)\d[\d.,'’\s]*$/;

const TYPE_OF = { text: "text", numbers: "number", dates: "date", booleans: "boolean" } as const;

/** The indexed fields of one import. */
export class IndexFit {
  readonly #fields: Map<string, Field> = new Map();
  readonly #trusted: Set<string> = new Set();
  #isTable = false;

  constructor(indexes: readonly FittedIndex[]) {
    for (const { name, fields, sample } of indexes)
      for (const path of fields) {
        const field = this.#fields.get(path) ?? newField(path, name);
        for (const [key, record] of sample) field.held.set(key, kindOf(placeOf(record, field.steps).value));
        this.#fields.set(path, field);
      }
  }

  lookAt(key: string, value: unknown, { row }: SourceRecord): void {
    this.#isTable = row !== undefined;
    for (const field of this.#fields.values()) {
      const place = placeOf(value, field.steps);
      const kind = kindOf(place.value);
      field.held.delete(key);
      if (kind !== undefined) field.imported.add(kind);
      if (typeof place.value === "string" && place.value !== "") field.looks[lookOf(place.value.trim())] += 1;
      if (place.lack === undefined) field.presentCount += 1;
      else if (++field.missingCount <= SEARCHED_MAX) field.near ??= nearName(field.path, place.lack);
    }
  }

  /** Notes the fields that the source has indexed itself. Their values, or their absence, are meant. */
  trust(paths: readonly string[]): void {
    for (const path of paths) this.#trusted.add(path);
  }

  /** @param typed - The fields whose types the user has chosen. */
  warnings(typed: readonly string[]): readonly string[] {
    return [...this.#fields.values()]
      .flatMap((field) =>
        this.#trusted.has(field.path)
          ? [this.#misfitOf(field, true)]
          : [this.#lackOf(field), this.#misfitOf(field, typed.includes(field.path))],
      )
      .filter((warning) => warning !== undefined);
  }

  #lackOf({ path, index, presentCount, missingCount, near }: Field): string | undefined {
    // Records may lack a field on purpose.
    if (missingCount === 0 || (presentCount > 0 && near === undefined)) return undefined;
    const lack = this.#isTable
      ? `the header has no column "${path}"`
      : `${missingCount} of ${missingCount + presentCount} records have no field "${path}"`;
    const effect = `so the index "${index}" neither finds nor checks these records`;
    if (near === path)
      return `the index "${index}" neither finds nor checks these records, because its path "${path}" means a nested field, and not a name with a dot`;
    return `${lack}, ${effect}${near === undefined ? "" : `: rename ${JSON.stringify(shortened(near, 60))} if that is meant`}`;
  }

  #misfitOf({ path, index, held, imported, looks }: Field, isTyped: boolean): string | undefined {
    const kinds = new Set([...held.values()].filter((kind) => kind !== undefined));
    const [own] = kinds;
    const other = [...imported].find((kind) => !kinds.has(kind));
    if (own !== undefined && other !== undefined)
      return `"${path}" has ${other} in the source, but ${own} in the index "${index}", and a query finds only one type: see --types ${path}=${TYPE_OF[own]}`;
    const look = (["numbers", "dates"] as const).find((kind) => looks[kind] > looks.text);
    // A program that keeps its dates as text writes such JSON on purpose.
    if (look === undefined || isTyped || (!this.#isTable && kinds.has("text"))) return undefined;
    return `"${path}" looks like ${look}, but the index "${index}" sorts it as text: add --types ${path}=${TYPE_OF[look]}, or ${path}=text if that is meant`;
  }
}

function newField(path: string, index: string): Field {
  return {
    path,
    steps: path.split("."),
    index,
    held: new Map(),
    imported: new Set(),
    looks: { text: 0, numbers: 0, dates: 0, booleans: 0 },
    presentCount: 0,
    missingCount: 0,
    near: undefined,
  };
}

/** The step of a path that an object lacks. */
interface Lack {
  readonly parent: object;
  readonly step: string;
}

/** A path that meets an array or a plain value has no value, but no name is missing either. */
function placeOf(
  record: unknown,
  steps: readonly string[],
): { readonly value?: unknown; readonly lack?: Lack } {
  let value = record;
  for (const step of steps) {
    if (typeof value === "string") return { lack: { parent: {}, step } };
    if (typeof value !== "object" || value === null) return {};
    if (!Object.hasOwn(value, step)) return Array.isArray(value) ? {} : { lack: { parent: value, step } };
    value = Reflect.get(value, step);
  }
  return { value };
}

function nearName(path: string, { parent, step }: Lack): string | undefined {
  return Object.keys(parent).find((name) => isNear(name, step) || isNear(name, path));
}

function isNear(name: string, wanted: string): boolean {
  const [given, meant] = [name, wanted].map((each) => each.normalize().toLowerCase().trim());
  // The spelling check knows only ASCII.
  return given === meant || (/^[ -~]+$/.test(wanted) && isMisspelling(name, wanted));
}

function kindOf(value: unknown): Kind | undefined {
  if (typeof value === "string") return "text";
  if (typeof value === "number" || typeof value === "bigint") return "numbers";
  if (typeof value === "boolean") return "booleans";
  return Object.prototype.toString.call(value) === "[object Date]" ? "dates" : undefined;
}

function lookOf(text: string): Kind {
  if (looksLikeDate(text)) return "dates";
  return NUMBER.test(text) ? "numbers" : "text";
}
