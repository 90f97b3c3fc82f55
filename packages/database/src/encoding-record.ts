/*
 * Records the encoding of a dataset when a handle first writes, scans or watches it. Opening proves nothing: every program opens `main`,
 * also one that only takes locks and leaves the items to scripts.
 */
import { HoldfastError } from "@holdfast/environment";
import type { Dataset } from "@holdfast/item-store";
import { ENCODING_PROPERTY, type RecordedEncoding } from "@holdfast/volume-node/light";
import type { ValueEncoding } from "./options.ts";
import type { DatasetParts } from "./transaction-types.ts";

/** Returns a function to call at each write, scan or watch. Only its first call does anything. */
export function encodingRecorder<T>(parts: DatasetParts, encoding: ValueEncoding<T> = "json"): () => void {
  const { scope } = parts;
  const name = encoding === "structured" ? "json" : encoding;
  const isReachedByCommands = scope.shared.found.free === undefined;
  let due =
    (name === "json" || name === "text") && isReachedByCommands && !scope.isReadOnly ? name : undefined;
  return () => {
    if (due === undefined || scope.isClosed) return;
    void record(parts, due);
    due = undefined;
  };
}

async function record({ scope, dataset }: DatasetParts, encoding: RecordedEncoding): Promise<void> {
  const recordIfNew = async (items: Dataset): Promise<void> => {
    const { user, isReceiving } = await items.info();
    if (!(ENCODING_PROPERTY in user) && !isReceiving)
      await items.setProperties({ user: { [ENCODING_PROPERTY]: encoding } });
  };
  try {
    await scope.call(() => dataset.repeat(recordIfNew, undefined));
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    // The program's own call does not depend on the record, and the next handle tries again.
    const facts = { event: "dataset.encoding-unrecorded", err: error };
    scope.shared.member.log?.info(facts, "commands do not know the encoding of this dataset yet");
  }
}
