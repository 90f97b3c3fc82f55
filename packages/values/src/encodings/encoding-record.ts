/*
 * A dataset records the encoding of its values, so that no handle misreads them (docs/internals/formats/datasets.md).
 *
 * The record is set before the first value is written. So a handle that finds a value, and then finds no record, has met data from before
 * there were records, or from a command.
 */
import { hasCode, type SignalOptions } from "@holdfast/environment/internal";
import { isShortOfSpace, type ItemsPort, type ValueGate } from "@holdfast/item-store/internal";
import { boundEncodingOf, toldEncodingOf, VALUES_PROPERTY } from "./recorded-encoding.ts";

/** The encodings as a dataset records them. "json" stands for "structured" too. */
export type Family = "json" | "text" | "bytes" | "codec";

/** The calls on a member's or a client's dataset that the record needs. */
export type RecordedDataset = Pick<ItemsPort, "info" | "count" | "addProperties">;

/** The first write of a handle. */
export interface FirstWrite extends SignalOptions {
  readonly family: Family;
  /** False for a handle that has not named its encoding. It cannot speak for items that are there already. */
  readonly isNamed: boolean;
}

const FAMILIES: readonly Family[] = ["json", "text", "bytes", "codec"];

/** What one handle knows of the record. */
export class EncodingRecord {
  readonly dataset: string;
  /** Undefined if the dataset has no record, or one that binds no handle. */
  family: Family | undefined;
  /** True while the dataset has no record, and this handle has seen no value in it. */
  isUnsettled = true;
  #isRecorded = false;

  /** @param user - The dataset's user properties when the handle was opened. */
  constructor(dataset: string, user: Readonly<Record<string, string>>) {
    this.dataset = dataset;
    this.#learn(user);
  }

  get isRecorded(): boolean {
    return this.#isRecorded;
  }

  /** Makes the first value that is found wait for a new look at the record, which another process may have set. */
  gateOf(dataset: RecordedDataset): ValueGate {
    return {
      isClosed: () => this.isUnsettled,
      open: async (signal) => {
        this.#learn((await dataset.info(signal)).user);
        this.isUnsettled = false;
      },
    };
  }

  /** Records an encoding, unless the dataset has a record by now. */
  async record(dataset: RecordedDataset, { family, isNamed, signal }: FirstWrite): Promise<void> {
    // The items come first: the record of an item that is counted is then seen too.
    const hasItems = (await dataset.count({ limit: 1, signal })) > 0;
    const { user, isReceiving, isReadOnly, isPlaceholder } = await dataset.info(signal);
    this.#learn(user);
    // A dataset with one of these flags refuses the write.
    if (this.#isRecorded || isReceiving || isReadOnly || isPlaceholder) return;
    if (hasItems && (!isNamed || isContradicted(family, user))) return void (this.isUnsettled = false);
    try {
      this.#learn((await dataset.addProperties({ [VALUES_PROPERTY]: family }, signal)).user);
    } catch (error) {
      // Values are written without a record if the dataset has all the properties that it may have.
      // A full volume refuses properties while journals still take writes, so there the write itself decides.
      if (!isShortOfSpace(error) && !hasCode(error, "ERR_HOLDFAST_DATASET_LIMIT")) throw error;
    }
  }

  #learn(user: Readonly<Record<string, string>>): void {
    const recorded = boundEncodingOf(this.dataset, user);
    if (recorded === undefined) return;
    this.family = FAMILIES.find((family) => family === recorded);
    [this.#isRecorded, this.isUnsettled] = [true, false];
  }
}

/** True if the property that binds commands tells of items in another encoding. A record would make default handles misread those. */
function isContradicted(family: Family, user: Readonly<Record<string, string>>): boolean {
  const told = toldEncodingOf(user);
  if (told === undefined) return false;
  return told === "json" || told === "text" ? told !== family : family === "json" || family === "text";
}
