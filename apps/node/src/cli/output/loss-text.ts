/* Lists the data that was lost to damage. */
import { isUtf8 } from "node:buffer";
import type { DamagedObject } from "@holdfast/check";
import { hexId, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { type LostItems, lostItemsText, shownKey } from "@holdfast/item-store/internal";
import type { JournalLoss } from "@holdfast/member/internal";
import { counted } from "@holdfast/monitoring";
import type { DatasetLoss } from "@holdfast/volume";

/** One line for each known key, and one for the others. `holders` names datasets and snapshots. */
export function lostItemLines(verb: string, holders: string, lost: LostItems): readonly string[] {
  const head = `${verb.padEnd(9)} ${holders}:`;
  return [
    ...lost.keys.map((key) => `${head} key ${shownKey(key)}`),
    ...(lost.unknownCount === 0 && lost.isWholeRange !== true
      ? []
      : [`${head} ${lostItemsText({ ...lost, keys: [] })}`]),
  ];
}

/** The dataset and the snapshots that have a loss. */
export function holdersOf({
  dataset,
  isLive,
  snapshots,
}: Pick<DatasetLoss, "dataset" | "isLive" | "snapshots">): string {
  return [...(isLive ? [dataset] : []), ...snapshots.map((name) => `${dataset}@${name}`)].join(", ");
}

/** The entries, their known keys, and where older values may show. */
export function journalLines(verb: string, loss: JournalLoss): readonly string[] {
  const { rid, name, entryCount, items, uncertain } = loss;
  return [
    `journal   member ${hexId(rid)} (${name}) has lost ${counted(entryCount, "write")}; its other writes are kept`,
    ...items.flatMap((lost) => lostItemLines(verb, holdersOf(lost), lost)),
    ...uncertain.map(
      (holder) =>
        `older     ${holder}: any key from the first to the last may have an older value, or none: the lost keys are not all known`,
    ),
  ];
}

/** The same as JSON. */
export function journalDocument({ rid, name, entryCount, items, uncertain }: JournalLoss): object {
  return { rid, name, entryCount, items: items.map(lostItemsDocument), uncertain };
}

/** `"a.jpg" in store photos, bytes 0 to 65535`. */
export function objectText({ store, name, start, end }: DamagedObject): string {
  return `${JSON.stringify(name)} in store ${store}${end === undefined ? "" : `, bytes ${start} to ${end - 1}`}`;
}

/** Keys are text, or base64 with a mark, as in an export. */
export function lostItemsDocument({ keys, from, to, ...rest }: LostItems): object {
  const encoding = [...keys, from, to].every((key) => key === undefined || isUtf8(key))
    ? undefined
    : "base64";
  const formatKey = (key: Uint8Array): string => Buffer.from(key).toString(encoding);
  return {
    ...rest,
    keys: keys.map(formatKey),
    from: from && formatKey(from),
    to: to && formatKey(to),
    encoding,
  };
}

/** The command that makes the indexes of a collection agree with its records. */
export function reindexCommand(url: string, collection: string): string {
  return suggestedCommand(["holdfast", "reindex", pathOperand(url), collection]);
}
