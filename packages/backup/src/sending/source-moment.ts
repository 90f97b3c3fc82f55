/* A moment that the server holds for a sender, until the order ends. */
import { encodeJson } from "@holdfast/environment/internal";
import { Dataset } from "@holdfast/datasets/internal";
import { DatasetPort } from "@holdfast/item-store/internal";
import type { BackupParts, Member } from "@holdfast/member/internal";
import type { KeptObject } from "@holdfast/object-store";
import {
  BACKUP_SNAPSHOT,
  backupBookmarkName,
  type BackupChange,
  BackupCommand,
  backupGuid,
  BackupMoment,
  BeginMomentRequest,
  type ChangedObject,
  CHANGES_PER_PAGE,
  ChangesPage,
  ChangesRequest,
  SaveBackupRequest,
  type WrittenDataset,
} from "@holdfast/volume/internal";
import type { Pages, VolumeFacts } from "../format/entries.ts";
import type { SenderState } from "../history/sender-state.ts";

/** A member that executes an order. */
export interface OrderContext {
  readonly parts: BackupParts<Member>;
  readonly order: bigint;
  readonly state: SenderState;
  readonly signal: AbortSignal;
}

/** Reads one moment. Its calls fail if the server changes, or gives the order to another sender. */
export class SourceMoment {
  readonly facts: BackupMoment & VolumeFacts;
  /** If `facts.listsAll` is true, these are all datasets, stores and objects. */
  readonly changes: readonly BackupChange[];
  readonly #context: OrderContext;

  private constructor(context: OrderContext, moment: BackupMoment, changes: readonly BackupChange[]) {
    const { fsid, label } = context.parts.member;
    this.#context = context;
    this.facts = { ...moment, fsid, label, keepMs: context.state.keepMs };
    this.changes = changes;
  }

  /** @param sending - See `BeginMomentRequest.state`. */
  static async take(
    context: OrderContext,
    extent: "whole" | "changes",
    sending?: SenderState,
  ): Promise<SourceMoment> {
    const { parts, order, signal } = context;
    const { server } = parts.continuous;
    const request = BeginMomentRequest.encode({
      order,
      isWhole: extent === "whole",
      state: sending && encodeJson(sending),
    });
    const moment = BackupMoment.decode(
      await server.withRoom(0, () => server.request(BackupCommand.begin, request, signal), signal),
    );
    const changes = await listChanges(context, "earlier");
    const objects = moment.listsAll ? await listObjects(context, changes) : [];
    return new SourceMoment(context, moment, changes.concat(objects.map((object) => ({ object }))));
  }

  /** The changed items of a dataset. */
  items(dataset: WrittenDataset): Pages {
    const { parts, signal } = this.#context;
    const items = new Dataset(new DatasetPort(parts.member.store, dataset, { log: parts.log }));
    const from = dataset.baseCut === undefined ? undefined : `#${backupBookmarkName(dataset.baseCut)}`;
    return items.changePages({ from, to: BACKUP_SNAPSHOT, toGuid: backupGuid(this.facts.cut), signal });
  }

  /** The bytes of an object from `start` on. */
  bytes(object: KeptObject, start: number): AsyncIterable<Uint8Array> {
    const { parts, signal } = this.#context;
    return parts.objects.keep().stream(`#${object.head.store}`, object, { start, signal });
  }

  /** Stores the sender's state. "sent" also makes the next changes count from this moment. "sent for now" may be lost in a crash. */
  async save(state: SenderState, progress: "sending" | "sent" | "sent for now"): Promise<void> {
    const { parts, order, signal } = this.#context;
    const request = SaveBackupRequest.encode({
      order,
      state: encodeJson(state),
      isSent: progress !== "sending",
      mayWait: progress === "sent for now",
    });
    await parts.continuous.server.request(BackupCommand.save, request, signal);
  }
}

async function listChanges(
  { parts, order, signal }: OrderContext,
  which: "earlier" | "later",
): Promise<readonly BackupChange[]> {
  const all: BackupChange[] = [];
  for (;;) {
    const request = ChangesRequest.encode({ order, isLater: which === "later", from: all.length });
    const { changes } = ChangesPage.decode(
      await parts.continuous.server.request(BackupCommand.changes, request, signal),
    );
    all.push(...changes);
    if (changes.length < CHANGES_PER_PAGE) return all;
  }
}

/** Lists the present objects, and then undoes the changes since the cut. */
async function listObjects(
  context: OrderContext,
  changes: readonly BackupChange[],
): Promise<readonly ChangedObject[]> {
  const objects = new Map<string, ChangedObject>();
  const keep = context.parts.objects.keep();
  for (const state of changes.flatMap(({ store }) => store?.state ?? []))
    for (const { name, head } of (await keep.listStore(state, context.signal)).values())
      objects.set(`${state.id}/${name}`, { store: state.id, name, before: undefined, after: head });
  for (const { object } of await listChanges(context, "later"))
    if (object !== undefined)
      objects.set(`${object.store}/${object.name}`, { ...object, before: undefined, after: object.before });
  return [...objects.values()].filter(({ after }) => after !== undefined);
}
