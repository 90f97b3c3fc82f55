/* The requests of readers of objects, and the life of their pins across changes of members and servers (docs/internals/protocols/objects.md). */
import { BLOCK_BYTES } from "@holdfast/environment";
import {
  KeepPage,
  KeepRequest,
  ListObjectsReply,
  ListObjectsRequest,
  LocatedExtents,
  LocateRequest,
  ObjectCommand,
  OpenObjectReply,
  OpenObjectRequest,
  PinReport,
  StoresReply,
  StoresRequest,
  UnpinRequest,
} from "@holdfast/object-store/internal";
import { EMPTY_BODY } from "@holdfast/volume/internal";
import { MessageError } from "@holdfast/wire-format";
import { Deadlines } from "../membership/deadlines.ts";
import type { Handler, Service, ServiceContext } from "../service.ts";
import { listObjects } from "./listing.ts";
import type { Objects } from "./objects.ts";
import { knownStore } from "./stores.ts";
import { hasObjects } from "./tree/object-tree.ts";

/** Extents in the answer to an opening. Most objects have no more, and a reader of a large one may start elsewhere. */
const FIRST_EXTENTS_MAX = 32;

/** Pause before a member is asked for its pins again. */
const REPORT_RETRY_MS = 500;

const NOTHING_LOCATED: LocatedExtents = { extents: [], end: 0 };

/** The readers of objects at one server. */
export class ObjectReaderService implements Service {
  readonly commands: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [ObjectCommand.stores, (_rid, body) => this.#stores(StoresRequest.decode(body))],
    [ObjectCommand.list, (_rid, body) => this.#list(ListObjectsRequest.decode(body))],
    [ObjectCommand.open, (rid, body) => this.#open(rid, OpenObjectRequest.decode(body))],
    [ObjectCommand.locate, (_rid, body) => this.#locate(LocateRequest.decode(body))],
    [ObjectCommand.unpin, (rid, body) => this.#unpin(rid, UnpinRequest.decode(body))],
    [ObjectCommand.beginKeep, (rid, body) => this.#beginKeep(rid, KeepRequest.decode(body))],
    [ObjectCommand.readKeep, (rid, body) => this.#readKeep(rid, KeepRequest.decode(body))],
    [ObjectCommand.narrowKeep, (rid, body) => this.#narrowKeep(rid, KeepRequest.decode(body))],
  ]);
  readonly #context: ServiceContext;
  readonly #objects: Objects;
  readonly #retries: Deadlines;

  constructor(context: ServiceContext) {
    this.#context = context;
    this.#objects = context.objects;
    this.#retries = new Deadlines(context.clock, (rid) => this.#askForPins(rid));
  }

  opened(members: readonly bigint[]): void {
    const { committer, roster } = this.#context;
    if (!hasObjects(committer.committed)) return;
    for (const rid of members) if (!roster.isBarred(rid)) this.#objects.pins.expect(rid);
  }

  memberEntered(rid: bigint): void {
    this.#askForPins(rid);
  }

  /** Releases the member's pins before its journal is replayed, because the replay may need the space that they hold. */
  memberGone(rid: bigint): void {
    this.#objects.pins.removeMember(rid);
    this.#objects.commits.keeps.removeMember(rid);
    this.#objects.reaper.sweep();
  }

  /** A member that falls silent before it has reported would keep every dropped object from being freed. */
  isWanted(rid: bigint): boolean {
    return this.#objects.pins.isExpected(rid);
  }

  close(): void {
    this.#retries.close();
  }

  #stores({ name }: StoresRequest): Promise<Uint8Array> {
    return this.#context.committer.readCommitted(async (trees) => {
      const { stores } = trees.objects;
      const found = name === undefined ? await stores.list() : [await stores.named(name)];
      return StoresReply.encode({
        stores: found.filter((store) => store !== undefined),
        roomBytes: (await this.#objects.space.roomBlocks(trees)) * BLOCK_BYTES,
      });
    });
  }

  #list(request: ListObjectsRequest): Promise<Uint8Array> {
    return this.#objects.read(async (tree) => {
      const isKept = request.isForKeep === true && this.#objects.commits.keeps.hasStore(request.store);
      if (!isKept) await knownStore(tree, request.store);
      return ListObjectsReply.encode(await listObjects(tree, request));
    });
  }

  /** No change runs between finding the head and pinning it (O5). */
  async #open(rid: bigint, { store, name, pin }: OpenObjectRequest): Promise<Uint8Array> {
    const objects = this.#objects;
    const reply = await objects.read(async (tree) => {
      const head = await tree.find((await knownStore(tree, store)).id, name);
      if (head === undefined || pin === 0) return { head, located: NOTHING_LOCATED };
      const whole = { object: head.id, start: 0, end: head.attributes.size };
      const located = await tree.extents.locate(whole, FIRST_EXTENTS_MAX);
      objects.checkPresent(rid);
      objects.pins.add(rid, { pin, object: head.id });
      return { head, located };
    });
    const { head } = reply;
    if (head !== undefined && pin !== 0) objects.commits.tell((listener) => listener.onOpened?.(head));
    return OpenObjectReply.encode(reply);
  }

  async #locate(range: LocateRequest): Promise<Uint8Array> {
    return LocatedExtents.encode(await this.#objects.locate(range));
  }

  async #unpin(rid: bigint, { pins }: UnpinRequest): Promise<Uint8Array> {
    await this.#objects.reaper.released(this.#objects.pins.remove(rid, pins));
    return EMPTY_BODY;
  }

  /** Starts a keep inside a read, so that no change is in progress. */
  #beginKeep(rid: bigint, request: KeepRequest): Promise<Uint8Array> {
    return this.#objects.read(async () => {
      this.#objects.checkPresent(rid);
      this.#objects.commits.keeps.begin(rid, request);
      return EMPTY_BODY;
    });
  }

  #readKeep(rid: bigint, request: KeepRequest): Promise<Uint8Array> {
    return this.#objects.read(async () => KeepPage.encode(this.#objects.commits.keeps.read(rid, request)));
  }

  async #narrowKeep(rid: bigint, request: KeepRequest): Promise<Uint8Array> {
    this.#objects.commits.keeps.narrow(rid, request);
    this.#objects.reaper.sweep();
    return EMPTY_BODY;
  }

  #askForPins(rid: bigint): void {
    const { sessions, roster } = this.#context;
    const { pins, reaper } = this.#objects;
    if (!pins.isExpected(rid)) return;
    sessions.call(rid, ObjectCommand.reportPins, EMPTY_BODY, (refusal, body) => {
      if (refusal !== 0) return this.#retries.arm(rid, REPORT_RETRY_MS);
      try {
        pins.report(rid, PinReport.decode(body).pins);
      } catch (error) {
        if (!(error instanceof MessageError)) throw error;
        roster.expel(rid, "its report of open objects is malformed");
      }
      if (pins.isComplete) reaper.sweep();
    });
  }
}
