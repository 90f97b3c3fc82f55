/*
 * Protects the *mark* of a collection: the user property by which its handles know to refuse plain writes.
 *
 * A handle reads the mark when it is opened, so no write has to ask the server. If the first receive into a dataset
 * changes the mark, the server uses the dataset's gate to invalidate the earlier handles. "main" has no gate, and so
 * never gets the mark while it is in use. The deletion of expired items, rollbacks and receives write without handles.
 */
import { isCollection } from "../keys/collection-mark.ts";
import { MAIN_DATASET } from "../keys/dataset-names.ts";
import type { DatasetInfo } from "../types/datasets.ts";

/**
 * Refuses properties that would turn a collection into a plain dataset, or the reverse. Only a placeholder may change,
 * because it is empty. "main" may also lose a mark that it received under release 0.4.0. @throws RangeError
 */
export function checkMarkKept(info: DatasetInfo, user: Readonly<Record<string, string | undefined>>): void {
  const [was, willBe] = [isCollection(info), isCollection({ user })];
  // Only a placeholder may change between plain dataset and collection. "main" may stop being a collection, and may
  // become one only in its first receive, as when a restore fills a new volume.
  const isAllowed =
    info.id === MAIN_DATASET ? was || (info.isPlaceholder && info.isReceiving) : info.isPlaceholder;
  if (was === willBe || isAllowed) return;
  throw new RangeError(
    `"${info.name}" is ${was ? "a collection" : "a plain dataset"}, and no property changes that: export it, and import it under another name`,
  );
}
