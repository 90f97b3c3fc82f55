/* The error of a dataset with a limit. */
import { errorClass, type ErrorClass, type ErrorOf } from "@holdfast/environment/internal";

/** The facts of a refusal. */
export type FullFacts = {
  readonly dataset: string;
  readonly limitBytes: number;
  /** The bytes that the write needs beyond those that it frees; its total size if that alone exceeds the limit. */
  readonly neededBytes: number;
};

/** A write does not fit the limit of its dataset. Nothing of it was written. */
export interface DatasetFullError extends ErrorOf<"ERR_HOLDFAST_DATASET_FULL", FullFacts> {}
export const DatasetFullError: ErrorClass<DatasetFullError> = errorClass(
  { name: "DatasetFullError", code: "ERR_HOLDFAST_DATASET_FULL", category: "conflict" },
  ({ dataset, limitBytes, neededBytes }) => {
    const advice = neededBytes > limitBytes ? "write less at once" : "delete items";
    return `the dataset "${dataset}" has no room for ${neededBytes} more bytes within its limit of ${limitBytes}: ${advice}, or raise limitBytes`;
  },
);
