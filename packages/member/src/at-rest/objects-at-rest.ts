/*
 * The objects of a volume at rest. The readers are those of a member; the objects tree answers their requests in place of a server.
 *
 * A cache returns only its stored data, and never asks its origin. Nothing is freed at rest, so pins are not kept.
 */
import {
  checkLive,
  invariant,
  optionsOf,
  type SignalOptions,
  SILENT_LOGGER,
} from "@holdfast/environment/internal";
import {
  BufferPool,
  checkStoreName,
  ExtentReader,
  ListObjectsReply,
  ListObjectsRequest,
  LOCATED_EXTENTS_MAX,
  LocatedExtents,
  LocateRequest,
  ObjectCommand,
  ObjectRefusal,
  type ObjectStore,
  type ObjectStoreInfo,
  type ObjectStoreOptions,
  OpenObjectReply,
  OpenObjectRequest,
  type PlainStore,
  refusalError,
  storeInfo,
  StoresReply,
  StoresRequest,
} from "@holdfast/object-store/internal";
import { listObjects, type VolumeTrees } from "@holdfast/server/internal";
import { EMPTY_BODY } from "@holdfast/volume/internal";
import { checkedStore } from "../objects/checked-store.ts";
import { ObjectClient } from "../objects/object-client.ts";
import { ObjectKeep } from "../objects/object-keep.ts";
import { STORE, WAIT } from "../objects/object-options.ts";
import { OwnPins } from "../objects/pins.ts";
import { MemberStore, type StoreParts } from "../objects/member-store.ts";
import { refuseWrite } from "./item-store-at-rest.ts";
import type { PortsAtRest, VolumeAtRest } from "./volume-at-rest.ts";

/** Reads objects, and refuses to write. */
export class ObjectsAtRest {
  readonly #parts: StoreParts;

  constructor(volume: VolumeAtRest, { device, clock }: PortsAtRest, ended: AbortSignal) {
    const client = new ObjectClient({
      request: async (command, body) =>
        command === ObjectCommand.unpin
          ? EMPTY_BODY
          : await volume.readTrees((trees) => answer(trees, command, body)),
      operation: refuseWrite,
    });
    this.#parts = {
      client,
      ended,
      pins: new OwnPins(client, clock, SILENT_LOGGER),
      uploads: { put: refuseWrite, writeRange: refuseWrite },
      extents: new ExtentReader(device, clock, new BufferPool()),
      onRead: () => {},
    };
  }

  /** Opens a store that exists. */
  async open(name: string, given?: ObjectStoreOptions): Promise<ObjectStore> {
    checkStoreName("name", name);
    const { signal, create, limitBytes, origin } = optionsOf(given, STORE);
    checkLive(signal, "opening the object store");
    const [state] = (await this.#parts.client.stores({ name }, { signal })).stores;
    if (state === undefined && create === false)
      throw refusalError(ObjectRefusal.unknownStore, { store: name });
    if (state === undefined || limitBytes !== undefined || origin !== undefined) return await refuseWrite();
    return checkedStore(new MemberStore(state, this.#parts));
  }

  /** The stores as an endpoint reads them. */
  async plainStores(signal: AbortSignal | undefined): Promise<ReadonlyMap<string, PlainStore>> {
    const { stores } = await this.#parts.client.stores({}, { signal });
    return new Map(stores.map((state) => [state.name, new MemberStore(state, this.#parts)]));
  }

  /** The objects as a backup reads them. */
  keep(): ObjectKeep {
    return new ObjectKeep(this.#parts, 0);
  }

  async list(options?: SignalOptions): Promise<readonly ObjectStoreInfo[]> {
    const { stores, roomBytes } = await this.#parts.client.stores({}, optionsOf(options, WAIT));
    return stores.map((state) => storeInfo(state, roomBytes));
  }
}

async function answer({ objects }: VolumeTrees, command: number, body: Uint8Array): Promise<Uint8Array> {
  if (command === ObjectCommand.list)
    return ListObjectsReply.encode(await listObjects(objects, ListObjectsRequest.decode(body)));
  if (command === ObjectCommand.locate)
    return LocatedExtents.encode(
      await objects.extents.locate(LocateRequest.decode(body), LOCATED_EXTENTS_MAX),
    );
  if (command === ObjectCommand.open) {
    const { store, name } = OpenObjectRequest.decode(body);
    return OpenObjectReply.encode({
      head: await objects.find(store, name),
      located: { extents: [], end: 0 },
    });
  }
  invariant(command === ObjectCommand.stores, "readers of objects send no other request");
  const { name } = StoresRequest.decode(body);
  const found = name === undefined ? await objects.stores.list() : [await objects.stores.named(name)];
  return StoresReply.encode({ stores: found.filter((store) => store !== undefined), roomBytes: 0 });
}
