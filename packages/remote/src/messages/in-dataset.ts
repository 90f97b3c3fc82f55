/* How a call on snapshots or properties names its dataset. */
import { type Kind, optional, uint64 } from "@holdfast/wire-format/internal";
import { Word } from "./kinds.ts";

/** The dataset of a request. */
export interface InDataset {
  readonly dataset: string;
  /** A handle sends its number, so that it never reaches another dataset of that name. A command has none. */
  readonly id?: bigint | undefined;
}

/** The fields of {@link InDataset}. */
export const IN_DATASET: { readonly dataset: Kind<string>; readonly id: Kind<bigint | undefined> } = {
  dataset: Word,
  id: optional(uint64),
};

/** A snapshot or a bookmark. With a GUID, another one of that name counts as unknown. */
export interface Base extends InDataset {
  readonly name: string;
  readonly guid?: string | undefined;
}
