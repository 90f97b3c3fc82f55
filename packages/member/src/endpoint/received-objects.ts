/*
 * Objects at a receiver. Each received object carries a mark with its sender and the dataset that it came for; a put or an append by a
 * user removes the mark. Only a marked object is ever replaced, and only while its dataset is a replica.
 *
 * A large object grows by appends under a temporary name, so that it outlives its writer, and is renamed when it is whole. Until then its
 * version is its length, which makes each append conditional on its offset.
 */
import type { LackingObjects, ObjectsPage, ObjectVersion, WantedObject } from "@holdfast/environment";
import { checkObjectName, type KeptObject, type ReceivedMark } from "@holdfast/object-store";
import type { PlainStore } from "../objects/plain-store.ts";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { checkGiven, givenStores } from "./given-stores.ts";
import { isCache } from "./object-lists.ts";
import type { NextBytes, SentObject } from "./object-stream.ts";

/** With the version, which is random, this is the temporary name. */
const PARTS_FOLDER = ".receiving/";

/** True for the parts of an object that is still arriving. */
export function isUnfinished({ name, head }: KeptObject): boolean {
  return name.startsWith(PARTS_FOLDER) && head.attributes.received !== undefined;
}

/** The numbers of the datasets that replication may change, from `under` on. */
export async function replicaIds(
  { member }: EndpointParts,
  under: string,
  signal: AbortSignal | undefined,
): Promise<ReadonlySet<bigint>> {
  const infos = await member.datasetInfos({ signal });
  const within = infos.filter(({ name }) => under === "" || `${name}/`.startsWith(`${under}/`));
  return new Set(within.filter((info) => info.isReceiving || info.isPlaceholder).map(({ id }) => id));
}

/** For whom objects are compared and stored. */
export interface ObjectsTarget {
  /** The root of the endpoint. */
  readonly root: string;
  /** Undefined if the dataset does not exist. */
  readonly dataset: bigint | undefined;
  /** A larger object is stored in parts. */
  readonly partBytes: number;
  readonly signal: AbortSignal | undefined;
}

/** The receiver's objects, for the time of one call. */
export class ReceivedObjects {
  readonly #parts: EndpointParts;
  readonly #target: ObjectsTarget;
  #stores: Promise<ReadonlyMap<string, PlainStore>> | undefined;
  #replicas: Promise<ReadonlySet<bigint>> | undefined;

  constructor(parts: EndpointParts, target: ObjectsTarget) {
    this.#parts = parts;
    this.#target = target;
  }

  async lacking({ sender, objects }: ObjectsPage): Promise<LackingObjects> {
    const places = await Promise.all(objects.map((object) => this.#placeOf(sender, object)));
    const wanted = objects.filter((_, index) => places[index]?.state === "wanted");
    return {
      wanted: await Promise.all(wanted.map((object) => this.#withOffset(sender, object))),
      taken: objects.filter((_, index) => places[index]?.state === "taken"),
    };
  }

  /** Stores an object under its sender's version. */
  async put(mark: ReceivedMark, object: SentObject, next: NextBytes): Promise<void> {
    const { partBytes, signal } = this.#target;
    const { store: storeName, name, offset, ...attributes } = object;
    checkGiven(this.#parts, storeName);
    checkObjectName("name", name);
    if ((await this.#store(storeName)) === undefined) {
      await this.#parts.member.objects(storeName, { signal });
      this.#stores = undefined;
    }
    const store = await this.#store(storeName);
    const { state, version } = await this.#placeOf(mark.sender, object);
    if (store === undefined || state !== "wanted") throw changedMeanwhile(object);
    // The condition protects an object that a user puts meanwhile.
    const options = { ...unchanged(version), attributes: { ...attributes, received: mark }, signal };
    const { size } = object;
    const formerName = PARTS_FOLDER + object.version;
    // Parts that this transfer was not offered belong to another one, or to a user. They stay, and the object comes in one piece.
    if (offset === 0 && (size <= partBytes || (await store.head(formerName, { signal })) !== undefined)) {
      await store.put(name, next(size), { ...options, size });
      return;
    }
    if (((await this.#withOffset(mark.sender, object)).offset ?? 0) !== offset)
      throw changedMeanwhile(object);
    for (let at = offset; at < size; at += partBytes) {
      const length = Math.min(partBytes, size - at);
      await store.append(formerName, next(length), {
        ...unchanged(at === 0 ? undefined : String(at)),
        size: length,
        attributes: {
          size: length,
          version: String(at + length),
          modifiedMs: object.modifiedMs,
          received: mark,
        },
        signal,
      });
    }
    await store.rename({ formerName, name }, options);
  }

  async #withOffset(sender: string, { store, name, version }: ObjectVersion): Promise<WantedObject> {
    const parts = await (
      await this.#store(store)
    )?.head(PARTS_FOLDER + version, { signal: this.#target.signal });
    const isOwn = parts !== undefined && (await this.#mayReplace(sender, parts.attributes.received));
    return { store, name, version, ...(isOwn ? { offset: parts.attributes.size } : {}) };
  }

  async #placeOf(
    sender: string,
    object: ObjectVersion,
  ): Promise<{ readonly state: "present" | "wanted" | "taken"; readonly version?: string }> {
    const store = await this.#store(object.store);
    const head = await store?.head(object.name, { signal: this.#target.signal });
    if (head?.attributes.version === object.version) return { state: "present" };
    if (store !== undefined && isCache(store)) return { state: "taken" };
    if (head === undefined) return { state: "wanted" };
    return {
      state: (await this.#mayReplace(sender, head.attributes.received)) ? "wanted" : "taken",
      version: head.attributes.version,
    };
  }

  /** A restored source is another volume that goes on with the same dataset. Two datasets of one source may name the same object. */
  async #mayReplace(sender: string, mark: ReceivedMark | undefined): Promise<boolean> {
    const { root, dataset, signal } = this.#target;
    if (mark === undefined) return false;
    if (mark.dataset === dataset) return true;
    if (mark.sender !== sender) return false;
    this.#replicas ??= replicaIds(this.#parts, root, signal);
    return (await this.#replicas).has(mark.dataset);
  }

  async #store(name: string): Promise<PlainStore | undefined> {
    this.#stores ??= givenStores(this.#parts, this.#target.signal);
    return (await this.#stores).get(name);
  }
}

function unchanged(version: string | undefined): {
  readonly ifAbsent?: boolean;
  readonly ifVersion?: string;
} {
  return version === undefined ? { ifAbsent: true } : { ifVersion: version };
}

function changedMeanwhile({ name }: ObjectVersion): Error {
  return new VolumeEndpointError(
    "ERR_HOLDFAST_REPLICA_INTERRUPTED",
    `the object ${JSON.stringify(name)} changed at the target during its transfer`,
  );
}
