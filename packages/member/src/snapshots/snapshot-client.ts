/*
 * Sends the calls about snapshots to the server, and turns its refusals into errors. A change takes effect once, across fail-overs.
 */
import { invariant } from "@holdfast/environment";
import {
  type BookmarkInfo,
  DatasetDestroyedError,
  DatasetReadOnlyError,
  type OpenedBase,
  type PastDataset,
  type DatasetCallOptions,
  type PastPorts,
  SnapshotError,
  type SnapshotInfo,
  type SnapshotOptions,
  unknownBase,
  type WantedBase,
} from "@holdfast/item-store/internal";
import {
  BaseAddress,
  DestroyBaseRequest,
  LabelBaseRequest,
  ListBasesRequest,
  OperationRefusedError,
  SnapshotCommand,
  SnapshotRefusal,
  SnapshotReply,
  TakeSnapshotRequest,
} from "@holdfast/volume/internal";
import type { ManifestFollower } from "../manifest/manifest-follower.ts";
import type { ServerLink } from "../link/server-link.ts";
import { baseInfo, snapshotInfo } from "./base-info.ts";

/** The subject of a request, for its error message. */
interface Subject {
  readonly command: number;
  readonly base: WantedBase;
  readonly label?: string;
}

/** The snapshots of a volume, as a member reaches them. */
export class SnapshotClient implements PastPorts {
  readonly restore: PastPorts["restore"];
  readonly #link: Pick<ServerLink, "request" | "operation">;
  readonly #manifest: ManifestFollower;

  constructor(
    link: Pick<ServerLink, "request" | "operation">,
    manifest: ManifestFollower,
    restore: PastPorts["restore"],
  ) {
    this.restore = restore;
    this.#link = link;
    this.#manifest = manifest;
  }

  async take(
    datasets: readonly PastDataset[],
    name: string,
    { recursive = false, ephemeral, signal }: SnapshotOptions,
  ): Promise<readonly SnapshotInfo[]> {
    const [command, [dataset]] = [SnapshotCommand.take, datasets];
    invariant(dataset !== undefined, "a snapshot has a dataset");
    const request = {
      datasets: datasets.map(({ id }) => id),
      name,
      isRecursive: recursive,
      isEphemeral: ephemeral,
    };
    const reply = SnapshotReply.decode(
      await this.#link.operation(
        command,
        (operation) => TakeSnapshotRequest.encode({ ...operation, ...request }),
        signal,
      ),
    );
    // The server cannot name a destroyed dataset. Listing each dataset throws the error with the right name.
    if (reply.problem?.refusal === SnapshotRefusal.noDataset)
      for (const each of datasets) await this.#list(each, signal);
    return snapshotsIn(
      accepted(reply, { command, base: { dataset, kind: "snapshot", name, guid: undefined } }),
    );
  }

  async snapshots(dataset: PastDataset, { signal }: DatasetCallOptions): Promise<readonly SnapshotInfo[]> {
    return snapshotsIn(await this.#list(dataset, signal));
  }

  async bookmarks(dataset: PastDataset, { signal }: DatasetCallOptions): Promise<readonly BookmarkInfo[]> {
    return bookmarksIn(await this.#list(dataset, signal));
  }

  async bookmark(base: WantedBase, label: string, { signal }: DatasetCallOptions): Promise<BookmarkInfo> {
    const [made] = bookmarksIn(await this.#label({ command: SnapshotCommand.bookmark, base, label }, signal));
    if (made === undefined)
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", {
        dataset: base.dataset.name,
        name: `#${label}`,
      });
    return made;
  }

  async destroy(base: WantedBase, { recursive = false, signal }: SnapshotOptions): Promise<void> {
    const [command, request] = [SnapshotCommand.destroy, { base: addressOf(base), isRecursive: recursive }];
    const body = await this.#link.operation(
      command,
      (operation) => DestroyBaseRequest.encode({ ...operation, ...request }),
      signal,
    );
    accepted(SnapshotReply.decode(body), { command, base });
  }

  async hold(base: WantedBase, label: string, { signal }: DatasetCallOptions): Promise<void> {
    await this.#label({ command: SnapshotCommand.hold, base, label }, signal);
  }

  async release(base: WantedBase, label: string, { signal }: DatasetCallOptions): Promise<void> {
    await this.#label({ command: SnapshotCommand.release, base, label }, signal);
  }

  async open(base: WantedBase): Promise<OpenedBase | undefined> {
    const command = SnapshotCommand.open;
    const reply = SnapshotReply.decode(
      await this.#link.request(command, BaseAddress.encode(addressOf(base))),
    );
    if (reply.problem?.refusal === SnapshotRefusal.unknown) return undefined;
    const found = accepted(reply, { command, base }).datasets[0]?.bases[0];
    return found && { guid: found.guid, cut: found.cut, manifestVersion: reply.manifestVersion };
  }

  async manifest(version: bigint): ReturnType<PastPorts["manifest"]> {
    await this.#manifest.reach(version);
    return this.#manifest.current;
  }

  async #list({ id, name }: PastDataset, signal: AbortSignal | undefined): Promise<SnapshotReply> {
    const reply = SnapshotReply.decode(
      await this.#link.request(SnapshotCommand.list, ListBasesRequest.encode({ dataset: id }), signal),
    );
    if (reply.problem !== undefined) throw new DatasetDestroyedError(name);
    return reply;
  }

  async #label(subject: Required<Subject>, signal: AbortSignal | undefined): Promise<SnapshotReply> {
    const request = { base: addressOf(subject.base), label: subject.label };
    const body = await this.#link.operation(
      subject.command,
      (operation) => LabelBaseRequest.encode({ ...operation, ...request }),
      signal,
    );
    return accepted(SnapshotReply.decode(body), subject);
  }
}

function addressOf({ dataset, kind, name, guid }: WantedBase): BaseAddress {
  return { dataset: dataset.id, isBookmark: kind === "bookmark", name, guid };
}

function snapshotsIn({ datasets }: SnapshotReply): readonly SnapshotInfo[] {
  return datasets.flatMap(({ name, bases }) =>
    bases.flatMap((base) => (base.isBookmark ? [] : [snapshotInfo(name, base)])),
  );
}

function bookmarksIn({ datasets }: SnapshotReply): readonly BookmarkInfo[] {
  return datasets.flatMap(({ name, bases }) =>
    bases.flatMap((base) => (base.isBookmark ? [baseInfo(name, base)] : [])),
  );
}

/** Returns the reply, or throws the error for its problem. */
function accepted(reply: SnapshotReply, { command, base, label = "" }: Subject): SnapshotReply {
  if (reply.problem === undefined) return reply;
  const { refusal, dataset, detail } = reply.problem;
  const makesBookmark = command === SnapshotCommand.bookmark;
  const facts = { dataset, name: makesBookmark ? `#${label}` : base.name };
  switch (refusal) {
    case SnapshotRefusal.noDataset:
      throw new DatasetDestroyedError(base.dataset.name);
    case SnapshotRefusal.unknown:
      throw unknownBase({ ...base, dataset: { ...base.dataset, name: dataset } });
    case SnapshotRefusal.exists:
      throw makesBookmark
        ? new SnapshotError("ERR_HOLDFAST_BOOKMARK_EXISTS", { dataset, name: label })
        : new SnapshotError("ERR_HOLDFAST_SNAPSHOT_EXISTS", facts);
    case SnapshotRefusal.held:
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_HELD", facts, detail);
    case SnapshotRefusal.limit:
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_LIMIT", facts, detail);
    case SnapshotRefusal.receiving:
      throw new DatasetReadOnlyError(dataset, "receiving");
    default:
      throw new OperationRefusedError({ command, refusal });
  }
}
