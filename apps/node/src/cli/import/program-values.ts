/* Makes sure that programs read an imported value as the source has it, and refuses it otherwise. */
import { isDeepStrictEqual } from "node:util";
import {
  type ImportedChange,
  type JsonLoss,
  type KeyRule,
  lossIn,
  lossText,
  shortened,
  type SourceRecord,
  typesOption,
} from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import { MARK, problemOfItem, recordedEncodingOf, shownEncodingOf, toTypedJson } from "@holdfast/values";
import { itemCheckFor, type Properties, type ValueForm, valueInForm } from "../input/readable-items.ts";
import {
  JSON_READER,
  packed,
  readerOfEncoding,
  structuredValueOf,
  type ValueReader,
} from "../output/structured-text.ts";

/** What is known of the dataset that an import fills. */
export interface ImportTarget {
  readonly dataset: string;
  readonly form: ValueForm;
  readonly properties: Properties;
  readonly isFolder: boolean;
  readonly isCollection: boolean;
  readonly rule: KeyRule;
  readonly hasTypes: boolean;
}

const TEXT_REMEDY =
  'add --string to store values as JSON strings, or --raw for programs with the encoding "text" or "bytes"';

/** Checks the values of one import against the encoding in which programs read the dataset. */
export class ProgramValues {
  /**
   * True if programs read the dataset's values as JSON. In a folder that is the default, even before a program has
   * recorded an encoding.
   */
  isJson = false;
  readonly #target: ImportTarget;
  #isRecorded = false;
  #check: ReturnType<typeof itemCheckFor> = () => {};
  /** True once an export has said that its values are JSON. They come back as they were, whatever programs make of them. */
  #isExportOfJson = false;
  #hasQuoted = false;
  #reader: ValueReader = JSON_READER;

  constructor(target: ImportTarget) {
    this.#target = target;
    this.follow(target.properties);
  }

  /** Checks the further records against these properties of the dataset. @param exported - The encoding that the source has named. */
  follow(properties: Properties, exported?: string): void {
    const { dataset, form, isFolder, isCollection } = this.#target;
    this.#isRecorded = shownEncodingOf(properties) !== undefined;
    const isRead = this.#isRecorded ? recordedEncodingOf(properties) === "json" : isFolder || isCollection;
    this.isJson = form === "checked" && isRead;
    this.#reader = isCollection ? JSON_READER : readerOfEncoding(shownEncodingOf(properties));
    this.#isExportOfJson = exported === "json";
    this.#check = itemCheckFor(dataset, form === "raw" ? {} : properties);
  }

  /** Remarks that the import prints with its result. */
  get notes(): readonly string[] {
    return this.#hasQuoted
      ? ["strings keep their quotes, for programs that read JSON; --raw stores their bare text"]
      : [];
  }

  /**
   * Checks that programs can read an imported record, and returns it in the form to store.
   *
   * @throws {@link UsageError} naming the record.
   */
  accept(given: ImportedChange, record: SourceRecord): ImportedChange {
    try {
      const change =
        this.#target.form === "string"
          ? { ...given, value: valueInForm(given.value, "string"), exact: undefined }
          : given;
      if (this.isJson) this.#checkJson(change, record);
      else if (change.exact === undefined) this.#check(change);
      // These values are decoded before they are stored, so `--raw` cannot keep their text.
      if (!this.isJson && (change.exact !== undefined || this.#target.isCollection)) this.#checkLoss(change);
      return change.exact === undefined ? change : this.#structured(change);
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`${record.where}: ${error.message}`) : error;
    }
  }

  /** True if programs read the same from two values. */
  isSame(stored: Uint8Array, value: Uint8Array): boolean {
    if (Buffer.compare(stored, value) === 0) return true;
    if (!this.isJson && !this.#target.isCollection) return false;
    const [known, other] = [exactValueOf(stored), exactValueOf(value)];
    if (known === undefined || !isDeepStrictEqual(known, other)) return false;
    // That comparison takes all values of one type of Temporal for equal.
    return stored[0] !== MARK || isDeepStrictEqual(toTypedJson(known).plain, toTypedJson(other).plain);
  }

  /** The refusal of a value that has plain JSON where the stored one has a type. A part that it removes or makes null is not converted. */
  lostType(stored: Uint8Array, value: Uint8Array): UsageError | undefined {
    const notes = this.#target.form === "raw" ? undefined : this.#reader.typed(stored)?.notes;
    if (notes === undefined || notes.length === 0) return undefined;
    const typed = JSON_READER.typed(value);
    const [plain, named] = [typed ? JSON.parse(typed.json) : plainValueOf(value), new Map(typed?.notes)];
    const lost = notes.find(([path, type]) => {
      if (named.has(path) || type === "-0" || type === "undefined") return false;
      const part = partAt(plain, path);
      // The type "number" stands for NaN and the infinities, which any other number may replace.
      return part !== undefined && part !== null && typeof part !== type;
    });
    if (lost === undefined) return undefined;
    const [path, type] = lost;
    const place = path === "" ? "" : ` at ${JSON.stringify(shortened(path, 60))}`;
    const remedy =
      type === "Date" || type === "bigint"
        ? `give its field the type ${type.toLowerCase()} in --types`
        : "import the JSON lines of an export, which name the types";
    return new UsageError(
      `the stored value has the type ${type}${place}, and the record would replace it by plain JSON: ${remedy}, or add --drop-types`,
    );
  }

  #structured(change: ImportedChange): ImportedChange {
    let value: Buffer;
    try {
      value = Buffer.from(packed(change.exact));
    } catch (cause) {
      if (!(cause instanceof TypeError || cause instanceof RangeError)) throw cause;
      throw new UsageError(cause.message, { cause });
    }
    if (!this.isJson) this.#check({ key: change.key, value });
    return { ...change, value };
  }

  #checkJson(change: ImportedChange, { row, isValueText }: SourceRecord): void {
    if (structuredValueOf(change.value) !== undefined) {
      this.#check({ key: change.key });
      return;
    }
    this.#check(change);
    this.#hasQuoted ||= change.stringForm === "quoted";
    const isAsGiven = change.stringForm === "bare" || change.stringForm === "base64";
    // A row without types has only text, under distinct names.
    if (!isAsGiven) return row === undefined || this.#target.hasTypes ? this.#checkLoss(change) : undefined;
    if (this.#isExportOfJson) return;
    const problem = this.#isRecorded ? undefined : problemOfItem("json", change);
    if (problem !== undefined)
      throw new UsageError(
        problem === "json"
          ? `the value is not JSON, which programs read by default: ${TEXT_REMEDY}`
          : `the ${problem} is not text, and programs read JSON by default: add --raw for programs with the encoding "bytes"`,
      );
    if (isValueText === true && !this.#target.isCollection)
      throw new UsageError(
        `the value is in quotes, as a text of an export is, but programs would read it as JSON: add --string to store values as JSON strings, or "--cells plain" if JSON is meant`,
      );
    // A text such as the version 1.10 would come back as another one.
    const text = change.value.toString().trim();
    if (/^[-\d]/.test(text) && String(Number(text)) !== text)
      throw new UsageError(`${lossText({ steps: [], number: text })}: ${TEXT_REMEDY}`);
    this.#checkLoss(change);
  }

  #checkLoss(change: ImportedChange): void {
    const { value, stringForm } = change;
    // Such values may be no JSON at all, which is decided elsewhere.
    const isFree = stringForm === "bare" || stringForm === "base64";
    if (isFree && problemOfItem("json", { key: new Uint8Array(), value }) !== undefined) return;
    const loss = lossIn(value.toString());
    if (loss !== undefined) throw new UsageError(`${lossText(loss)}: ${this.#remedyFor(loss, change)}`);
  }

  #remedyFor({ steps, number }: JsonLoss, { stringForm }: ImportedChange): string {
    const { rule, isCollection } = this.#target;
    const raw = isCollection ? "" : ", or add --raw to accept that";
    if (number === undefined) return `rename or remove one${raw}`;
    const path = [(rule.type === "exported" ? undefined : rule.value) ?? [], steps].flat().join(".");
    if (path === "" || stringForm !== undefined) return `put it in quotes${raw}`;
    return `add ${typesOption(path, /[.e]/i.test(number) ? "real" : "bigint")}, or ${typesOption(path, "text")}`;
  }
}

/** What programs read, or undefined if that is not all that the bytes say. */
function exactValueOf(bytes: Uint8Array): unknown {
  const structured = structuredValueOf(bytes);
  if (
    structured !== undefined ||
    problemOfItem("json", { key: new Uint8Array(), value: bytes }) !== undefined
  )
    return structured;
  const json = Buffer.from(bytes).toString();
  return lossIn(json) === undefined ? JSON.parse(json) : undefined;
}

function plainValueOf(bytes: Uint8Array): unknown {
  const text = Buffer.from(bytes).toString();
  return problemOfItem("json", { key: new Uint8Array(), value: bytes }) === undefined
    ? JSON.parse(text)
    : text;
}

/** The part to which the path of a type leads. */
function partAt(value: unknown, path: string): unknown {
  let part = value;
  for (const step of path.split("/").slice(1)) {
    const name = step.replaceAll(/~(?:[01]|u(\w{4}))/g, (escape, code?: string) =>
      code === undefined ? "~/".charAt(Number(escape[1])) : String.fromCharCode(Number.parseInt(code, 16)),
    );
    if (typeof part !== "object" || part === null || !Object.hasOwn(part, name)) return undefined;
    part = Reflect.get(part, name);
  }
  return part;
}
