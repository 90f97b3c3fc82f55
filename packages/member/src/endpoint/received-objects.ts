/*
 * Objects at a receiver. Each received object carries a mark with its sender and the dataset that it came for; a put or an append by a
 * user removes the mark. Only a marked object is ever replaced, and only while its dataset is a replica.
 */
import type { LackingObjects, ObjectsPage, ObjectVersion } from "@holdfast/environment";
import { checkObjectName, type ObjectSource, type ReceivedMark } from "@holdfast/object-store";
import type { PlainStore } from "../objects/plain-store.ts";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { checkGiven, givenStores } from "./given-stores.ts";
import { isCache } from "./object-lists.ts";
import type { SentObject } from "./object-stream.ts";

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
    return {
      wanted: objects.filter((_, index) => places[index]?.state === "wanted"),
      taken: objects.filter((_, index) => places[index]?.state === "taken"),
    };
  }

  /** Stores an object under its sender's version. */
  async put(mark: ReceivedMark, object: SentObject, source: ObjectSource): Promise<void> {
    const { signal } = this.#target;
    const { store: storeName, name, ...attributes } = object;
    checkGiven(this.#parts, storeName);
    checkObjectName("name", name);
    if ((await this.#store(storeName)) === undefined) {
      await this.#parts.member.objects(storeName, { signal });
      this.#stores = undefined;
    }
    const store = await this.#store(storeName);
    const { state, version } = await this.#placeOf(mark.sender, object);
    if (store === undefined || state !== "wanted")
      throw new VolumeEndpointError(
        "ERR_HOLDFAST_REPLICA_INTERRUPTED",
        `the object ${JSON.stringify(name)} changed at the target during its transfer`,
      );
    // The condition protects an object that a user puts meanwhile.
    const condition = version === undefined ? { ifAbsent: true } : { ifVersion: version };
    await store.put(name, source, {
      ...condition,
      size: object.size,
      attributes: { ...attributes, received: mark },
      signal,
    });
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
