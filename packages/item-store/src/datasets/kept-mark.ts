/*
 * Keeps the mark of a collection, by which its handles refuse plain writes.
 *
 * A handle learns of the mark when it is opened, so no write asks the server. If a first receive changes the mark, the dataset's gate ends
 * the earlier handles. "main" has no gate, and so never gets the mark while it is in use. The reaper, rollbacks and receives write below the handles.
 */
import { isCollection } from "../keys/collection-mark.ts";
import { MAIN_DATASET } from "../keys/dataset-names.ts";
import type { DatasetInfo } from "../types/datasets.ts";

/** Only a placeholder changes its kind, because it is empty. "main" may lose the mark that release 0.4.0 let it receive. @throws RangeError */
export function checkMarkKept(info: DatasetInfo, user: Readonly<Record<string, string | undefined>>): void {
  const [was, willBe] = [isCollection(info), isCollection({ user })];
  // A restore fills the "main" of a new volume by a first receive.
  const isAllowed =
    info.id === MAIN_DATASET ? was || (info.isPlaceholder && info.isReceiving) : info.isPlaceholder;
  if (was === willBe || isAllowed) return;
  throw new RangeError(
    `"${info.name}" is ${was ? "a collection" : "a plain dataset"}, and no property changes that: export it, and import it under another name`,
  );
}
