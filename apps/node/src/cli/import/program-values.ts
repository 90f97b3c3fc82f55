/* Makes sure that programs read an imported value as the source has it, and tells the user where they would not. */
import { changedNumberIn, type ImportedChange, shortened, type SourceRecord } from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import { problemOfItem, recordedEncodingOf, shownEncodingOf } from "@holdfast/volume-node/light";
import { itemCheckFor, type Properties, type ValueForm, valueInForm } from "../input/readable-items.ts";
import { packed, structuredValueOf } from "../output/structured-text.ts";

/** What is known of the dataset that an import fills. */
export interface ImportTarget {
  readonly dataset: string;
  readonly form: ValueForm;
  readonly properties: Properties;
  readonly isFolder: boolean;
  readonly isCollection: boolean;
}

const DOUBTS = {
  number: "a number that programs read differently",
  text: "a cell that is not JSON",
} as const;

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
  readonly #doubts: Map<keyof typeof DOUBTS, { count: number; readonly first: string }> = new Map();
  #hasQuoted = false;

  constructor(target: ImportTarget) {
    this.#target = target;
    this.follow(target.properties);
  }

  /** Checks the further records against these properties of the dataset. */
  follow(properties: Properties): void {
    const { dataset, form, isFolder, isCollection } = this.#target;
    this.#isRecorded = shownEncodingOf(properties) !== undefined;
    const isRead = this.#isRecorded ? recordedEncodingOf(properties) === "json" : isFolder || isCollection;
    this.isJson = form === "checked" && isRead;
    this.#check = itemCheckFor(dataset, form === "raw" ? {} : properties);
  }

  get warnings(): readonly string[] {
    return Array.from(
      this.#doubts,
      ([kind, { count, first }]) =>
        `${count === 1 ? "1 record has" : `${count} records have`} ${DOUBTS[kind]}, first ${first}`,
    );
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
      return change.exact === undefined ? change : this.#structured(change);
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`${record.where}: ${error.message}`) : error;
    }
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

  #checkJson(change: ImportedChange, { where, row }: SourceRecord): void {
    if (structuredValueOf(change.value) !== undefined) {
      this.#check({ key: change.key });
      return;
    }
    this.#check(change);
    this.#hasQuoted ||= change.stringForm === "quoted";
    const isCell = row !== undefined && change.stringForm === "bare";
    const number = changedNumberIn(change);
    if (number === undefined && !isCell) return;
    if (!this.#isRecorded && problemOfItem("json", change) !== undefined) {
      if (isCell)
        this.#doubt(
          "text",
          `${where}: programs read JSON by default, and --string stores cells as JSON strings`,
        );
    } else if (number !== undefined) {
      const isWhole = change.value.toString().trim() === number;
      const remedy = isWhole ? "add --string to store values as JSON strings" : "put it in quotes";
      const problem = `programs that read JSON get ${Number(number)} for ${shortened(number, 40)}: ${remedy}, or add --raw to accept that`;
      // The value has a number that JavaScript would round. That is an error only if the number is a whole table cell
      // and the dataset has a recorded encoding. Other values get a warning: they may come from an export, which must
      // always be importable.
      if (isCell && isWhole && this.#isRecorded) throw new UsageError(problem);
      this.#doubt("number", `${where}: ${problem}`);
    }
  }

  #doubt(kind: keyof typeof DOUBTS, first: string): void {
    const doubt = this.#doubts.get(kind) ?? { count: 0, first };
    doubt.count += 1;
    this.#doubts.set(kind, doubt);
  }
}
