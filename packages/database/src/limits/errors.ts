/* The error of a dataset with a limit. */
import { HoldfastError } from "@holdfast/environment";

/** The facts of a refusal. */
export type FullFacts = {
  readonly dataset: string;
  readonly limitBytes: number;
  /** The bytes that the write needs beyond those that it frees; its total size if that alone exceeds the limit. */
  readonly neededBytes: number;
};

/** A write does not fit the limit of its dataset. Nothing of it was written. */
export class DatasetFullError extends HoldfastError<"ERR_HOLDFAST_DATASET_FULL", FullFacts> {
  static override readonly name: string = "DatasetFullError";

  constructor(facts: FullFacts) {
    const { dataset, limitBytes, neededBytes } = facts;
    const advice = neededBytes > limitBytes ? "write less at once" : "delete items";
    super(
      "ERR_HOLDFAST_DATASET_FULL",
      "conflict",
      `the dataset "${dataset}" has no room for ${neededBytes} more bytes within its limit of ${limitBytes}: ${advice}, or raise limitBytes`,
      facts,
    );
  }
}
