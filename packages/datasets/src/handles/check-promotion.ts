/*
 * Guards `promote`. Promotion removes the marker of an unfinished transfer, so a partial restore would then look like a
 * complete database.
 */
import {
  checkBoolean,
  checkSignal,
  copyMarkOf,
  optionsOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { type DatasetInfo, DatasetStateError, type PromoteOptions } from "@holdfast/item-store/internal";

/** Refuses a dataset of an unfinished restore, and the `main` of an unfinished first copy. Resolves with the signal of the options. */
export async function checkPromotion(
  dataset: { info(options: SignalOptions): Promise<DatasetInfo> },
  options: PromoteOptions | undefined,
): Promise<AbortSignal | undefined> {
  const { force, signal } = optionsOf<PromoteOptions>(options, { force: checkBoolean, signal: checkSignal });
  if (force === true) return signal;
  const { name, user, isReceiving, isPlaceholder } = await dataset.info({ signal });
  const mark = isReceiving || isPlaceholder ? copyMarkOf(user) : undefined;
  const isFirstCopy = name === "main" && mark?.isUnfinished === true && mark.wholeMs === undefined;
  if (mark?.restore === undefined && !isFirstCopy) return signal;
  throw new DatasetStateError(
    "ERR_HOLDFAST_REPLICATION_MIXED",
    name,
    "is part of an unfinished restore or first copy: run that replication again, or pass force: true to promote the dataset as it is",
  );
}
