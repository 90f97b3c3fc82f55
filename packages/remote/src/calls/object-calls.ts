/* The calls on single objects. */
import { onAbort } from "@holdfast/environment/internal";
import type { ObjectInfo, OpenObjectOptions } from "@holdfast/object-store";
import { binary, bool, openMessage, optional, uint, uint53 } from "@holdfast/wire-format/internal";
import { PAGE_BYTES } from "../limits.ts";
import { Name } from "../messages/item-messages.ts";
import { anyNumber } from "../messages/kinds.ts";
import { Info } from "../messages/object-messages.ts";
import type { Handle } from "../protocol.ts";
import { toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

/** An object. */
export interface Place {
  readonly store: string;
  readonly name: string;
}

/** Stores an object, or appends to it. */
export interface PutRequest extends Place {
  readonly isAppend: boolean;
  /** The content, unless a stream follows. */
  readonly bytes: Uint8Array;
  readonly size: number | undefined;
  readonly contentType: string | undefined;
  readonly ifVersion: string | undefined;
  readonly ifAbsent: boolean | undefined;
  readonly sha256: string | undefined;
  readonly wantsDigest: boolean;
}

const PLACE = { store: Name, name: Name };
const Label = optional(Name);
const Piece = binary(PAGE_BYTES);

/** Writes an object, whole or not at all. */
export const putObject: Call<PutRequest, ObjectInfo> = {
  command: 240,
  kind: "write",
  request: openMessage("PutObject", {
    ...PLACE,
    isAppend: bool,
    bytes: Piece,
    size: optional(uint53),
    contentType: Label,
    ifVersion: Label,
    ifAbsent: optional(bool),
    sha256: Label,
    wantsDigest: bool,
  }),
  reply: Info,
  needs: ({ store }) => [toWrite("store", store)],
  async run(
    { store, name, isAppend, bytes, ifAbsent, sha256, wantsDigest, ...options },
    { client, signal, stream },
  ) {
    const objects = await client.openings.store(store);
    if (isAppend) return await objects.append(name, stream ?? bytes, { ...options, signal });
    return await objects.put(name, stream ?? bytes, {
      ...options,
      ifAbsent,
      sha256: sha256 ?? wantsDigest,
      signal,
    });
  },
};

/** Deletes an object. */
export const deleteObject: Call<Place & { ifVersion: string | undefined }, { hasExisted: boolean }> = {
  command: 241,
  kind: "write",
  request: openMessage("DeleteObject", { ...PLACE, ifVersion: Label }),
  reply: openMessage("DeletedObject", { hasExisted: bool }),
  needs: ({ store }) => [toWrite("store", store)],
  run: async ({ store, name, ifVersion }, { client, signal }) => ({
    hasExisted: await (await client.openings.store(store)).delete(name, { ifVersion, signal }),
  }),
};

/** Describes an object. */
export const statObject: Call<Place, { info: ObjectInfo | undefined }> = {
  command: 242,
  kind: "read",
  reserveBytes: 0,
  request: openMessage("StatObject", PLACE),
  reply: openMessage("ObjectStat", { info: optional(Info) }),
  needs: ({ store }) => [toRead("store", store)],
  run: async ({ store, name }, { client, signal }) => ({
    info: await (await client.openings.store(store)).stat(name, { signal }),
  }),
};

/** Opens one version, and keeps it open under the call's handle. */
export const openObject: Call<
  Place & Pick<OpenObjectOptions, "version" | "maxAgeMs" | "allowStale">,
  ObjectInfo
> = {
  command: 243,
  kind: "read",
  reserveBytes: 0,
  request: openMessage("OpenObject", {
    ...PLACE,
    version: Label,
    maxAgeMs: optional(anyNumber),
    allowStale: optional(bool),
  }),
  reply: Info,
  needs: ({ store }) => [toRead("store", store)],
  async run({ store, name, ...wanted }, execution) {
    const { client, signal } = execution;
    const object = await (await client.openings.store(store)).open(name, { ...wanted, signal });
    onAbort(signal, () => void object.close());
    client.objects.keep(execution, () => object);
    return object;
  },
};

/** Reads a piece of an open object. The right was checked when it was opened. */
export const readObject: Call<Handle & { offset: number; length: number }, { bytes: Uint8Array }> = {
  command: 244,
  kind: "read",
  isBulk: true,
  reserveBytes: PAGE_BYTES,
  request: openMessage("ReadObject", { handle: uint53, offset: uint53, length: uint }),
  reply: openMessage("ObjectPiece", { bytes: Piece }),
  needs: () => [],
  async run({ handle, offset, length }, { client, signal }) {
    const bytes = new Uint8Array(Math.min(length, PAGE_BYTES));
    return { bytes: bytes.subarray(0, await client.objects.get(handle).read(offset, bytes, { signal })) };
  },
};

/** Makes the member fetch the bytes that a cache lacks, as a read would. */
export const warmObject: Call<Place & { start: number; end: number }, ObjectInfo> = {
  command: 245,
  kind: "read",
  reserveBytes: 0,
  request: openMessage("WarmObject", { ...PLACE, start: uint53, end: anyNumber }),
  reply: Info,
  needs: ({ store }) => [toRead("store", store)],
  run: async ({ store, name, start, end }, { client, signal }) =>
    await (await client.openings.store(store)).warm(name, { start, end, signal }),
};
