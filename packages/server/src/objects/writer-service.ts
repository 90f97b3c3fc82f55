/* The requests that change objects and stores, and the life of drafts (docs/internals/protocols/objects.md). Removals work on a full volume. */
import {
  AbandonDraftRequest,
  AdoptDraftRequest,
  DeleteObjectRequest,
  DropStoreRequest,
  ObjectCommand,
  ObjectHead,
  PublishObjectRequest,
  PutStoreRequest,
  RecordExtentsReply,
  RecordExtentsRequest,
  RemovalReply,
  StoreOutcome,
  TakeObjectBlocksRequest,
} from "@holdfast/object-store/internal";
import { CacheNote, ObjectNote } from "@holdfast/on-demand/internal";
import { ExtentMessage, type Operation } from "@holdfast/volume/internal";
import type { MessageCodec } from "@holdfast/wire-format";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { deleteObject, publishObject } from "./naming.ts";
import type { ObjectChange } from "./object-change.ts";
import type { Objects } from "./objects.ts";
import { adoptDraft, recordExtents } from "./recording.ts";
import { dropStore, putStore } from "./stores.ts";

/** The writers of objects at one server. */
export class ObjectWriterService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [ObjectCommand.putStore, (rid, body) => this.#putStore(rid, PutStoreRequest.decode(body))],
    [ObjectCommand.dropStore, (rid, body) => this.#dropStore(rid, DropStoreRequest.decode(body))],
    [ObjectCommand.takeBlocks, (rid, body) => this.#takeBlocks(rid, TakeObjectBlocksRequest.decode(body))],
    [ObjectCommand.record, (rid, body) => this.#record(rid, RecordExtentsRequest.decode(body))],
    [ObjectCommand.publish, (rid, body) => this.#publish(rid, PublishObjectRequest.decode(body))],
    [
      ObjectCommand.abandon,
      this.#removal(AbandonDraftRequest, (change, { draft }, rid) => change.abandon(rid, draft)),
    ],
    [ObjectCommand.adopt, (rid, body) => this.#adopt(rid, AdoptDraftRequest.decode(body))],
    [ObjectCommand.delete, this.#removal(DeleteObjectRequest, deleteObject)],
  ]);
  readonly #context: ServiceContext;
  readonly #objects: Objects;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#objects = context.objects;
  }

  opened(members: readonly bigint[]): void {
    for (const rid of members) if (!this.#context.roster.isBarred(rid)) this.memberEntered(rid);
    this.#objects.reaper.sweep();
  }

  memberEntered(rid: bigint): void {
    this.#objects.reaper.writers.add(rid);
  }

  memberGone(rid: bigint): void {
    this.#objects.reaper.writers.delete(rid);
    this.#objects.reaper.sweep();
  }

  memberRemoved(): void {
    this.#objects.reaper.sweepPaused();
  }

  receiptDropped(): void {
    this.#objects.reaper.sweepPaused();
  }

  close(): void {
    this.#objects.reaper.close();
  }

  /** Needs no margin: the number of stores is limited, and a store must open on a full volume. */
  #putStore(rid: bigint, request: PutStoreRequest): Promise<Uint8Array> {
    checkNote(CacheNote, request.settings.note);
    return this.#objects.operate(rid, request, async (change) =>
      StoreOutcome.encode(await putStore(change, request)),
    );
  }

  async #dropStore(rid: bigint, request: DropStoreRequest): Promise<Uint8Array> {
    const reply = await this.#objects.operate(rid, request, async (change) =>
      StoreOutcome.encode(await dropStore(change, request.name)),
    );
    const { store } = StoreOutcome.decode(reply);
    if (store !== 0) await this.#objects.reaper.emptyStore(store);
    return reply;
  }

  #takeBlocks(rid: bigint, request: TakeObjectBlocksRequest): Promise<Uint8Array> {
    return this.#objects.grow(rid, request, async ({ trees }) => {
      const extent = await this.#objects.space.take(trees, request);
      await trees.members.grant(rid, extent);
      return ExtentMessage.encode(extent);
    });
  }

  #record(rid: bigint, request: RecordExtentsRequest): Promise<Uint8Array> {
    return this.#objects.grow(rid, request, async (change) =>
      RecordExtentsReply.encode(await recordExtents(change, rid, request)),
    );
  }

  #adopt(rid: bigint, request: AdoptDraftRequest): Promise<Uint8Array> {
    return this.#objects.operate(rid, request, async (change) =>
      ObjectHead.encode(await adoptDraft(change, rid, request)),
    );
  }

  #publish(rid: bigint, request: PublishObjectRequest): Promise<Uint8Array> {
    checkNote(ObjectNote, request.attributes.note);
    return this.#objects.grow(rid, request, async (change) =>
      ObjectHead.encode(await publishObject(change, { ...request, rid })),
    );
  }

  #removal<Request extends Operation>(
    codec: MessageCodec<Request>,
    remove: (change: ObjectChange, request: Request, rid: bigint) => Promise<boolean>,
  ): Handler {
    return (rid, body) => {
      const request = codec.decode(body);
      return this.#objects.operate(rid, request, async (change) =>
        RemovalReply.encode({ wasThere: await remove(change, request, rid) }),
      );
    };
  }
}

/** Keeps a malformed note of a faulty member out of the tree, where it would end each reign that looks at the cache. */
function checkNote<Note>(codec: MessageCodec<Note>, note: Uint8Array | undefined): void {
  if (note !== undefined) codec.decode(note);
}
