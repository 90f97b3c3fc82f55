/*
 * Objects at a receiver. Only an object with a mark (received-mark.ts) is ever replaced, and only while its dataset is a replica.
 *
 * A large object grows by appends under a temporary name, so that it outlives its writer, and is renamed when it is whole. Until then its
 * version is its length, which makes each append conditional on its offset.
 */
import type {
  LackingObjects,
  ObjectsPage,
  ObjectVersion,
  TransferStep,
  WantedObject,
} from "@holdfast/environment";
import {
  checkObjectName,
  type ObjectAttributes,
  type PlainStore,
  type ReceivedMark,
} from "@holdfast/object-store/internal";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";
import { checkGiven, givenStores } from "./given-stores.ts";
import { isCache } from "./object-lists.ts";
import type { NextBytes, SentObject } from "./object-stream.ts";
import { PassedLimits } from "./passed-limits.ts";
import { PARTS_FOLDER } from "./received-mark.ts";

/** The numbers of the datasets that replication may change, in the subtree of `under`. */
export async function replicaIds(
  { member }: EndpointParts,
  under: string,
  signal: AbortSignal | undefined,
): Promise<ReadonlySet<bigint>> {
  const infos = await member.datasetInfos({ signal });
  const within = infos.filter(({ name }) => under === "" || `${name}/`.startsWith(`${under}/`));
  return new Set(within.filter((info) => info.isReceiving || info.isPlaceholder).map(({ id }) => id));
}

/** The dataset for which objects are compared and stored, with the settings of the transfer. */
export interface ObjectsTarget {
  /** The root of the endpoint. */
  readonly root: string;
  /** Undefined if the dataset does not exist. */
  readonly dataset: bigint | undefined;
  /** A larger object is stored in parts. */
  readonly partBytes: number;
  /** In the copy of a whole volume: the numbers of all its datasets. */
  readonly peers?: (() => Promise<ReadonlySet<bigint>>) | undefined;
  /** The step of the stream, if objects are stored. */
  readonly step?: TransferStep | undefined;
  readonly signal: AbortSignal | undefined;
}

/** The state of an object's name at the receiver. */
interface Place {
  readonly state: "present" | "wanted" | "taken";
  readonly version?: string;
  readonly mark?: ReceivedMark | undefined;
}

/** The receiver's objects, for the time of one call. */
export class ReceivedObjects {
  readonly #parts: EndpointParts;
  readonly #target: ObjectsTarget;
  readonly #limits: PassedLimits;
  #stores: Promise<ReadonlyMap<string, PlainStore>> | undefined;
  #peers: Promise<ReadonlySet<bigint>> | undefined;
  #replicas: Promise<ReadonlySet<bigint>> | undefined;

  constructor(parts: EndpointParts, target: ObjectsTarget) {
    this.#parts = parts;
    this.#target = target;
    this.#limits = new PassedLimits(parts, target.step?.copiedLimits ?? []);
  }

  async lacking({ sender, objects }: ObjectsPage): Promise<LackingObjects> {
    const places = await Promise.all(objects.map((object) => this.#placeOf(sender, object)));
    const wanted = objects.flatMap((object, index) => {
      const place = places[index];
      return place?.state === "wanted" ? [this.#wanted(sender, object, place)] : [];
    });
    return {
      wanted: await Promise.all(wanted),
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
    await this.#limits.makeRoom(store, size);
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

  /** Ends a stream, after its last `put` has ended. */
  finish(): Promise<void> {
    return this.#limits.restore();
  }

  async #wanted(sender: string, object: ObjectVersion, { version, mark }: Place): Promise<WantedObject> {
    const wanted = await this.#withOffset(sender, object);
    if (this.#target.peers === undefined || mark === undefined) return wanted;
    return { ...wanted, replaces: version, replacesNamed: mark.isWithStore !== true };
  }

  async #withOffset(sender: string, { store, name, version }: ObjectVersion): Promise<WantedObject> {
    const parts = await (
      await this.#store(store)
    )?.head(PARTS_FOLDER + version, { signal: this.#target.signal });
    const isOwn = parts !== undefined && (await this.#mayReplace(sender, parts.attributes.received));
    return { store, name, version, ...(isOwn ? { offset: parts.attributes.size } : {}) };
  }

  async #placeOf(sender: string, object: ObjectVersion): Promise<Place> {
    const store = await this.#store(object.store);
    const head = await store?.head(object.name, { signal: this.#target.signal });
    if (head?.attributes.version === object.version) return { state: "present" };
    if (store !== undefined && isCache(store)) return { state: "taken" };
    if (head === undefined) return { state: "wanted" };
    const { version, received: mark } = head.attributes;
    const isFree =
      (await this.#mayReplace(sender, mark)) || (await this.#wasOffered(object, head.attributes));
    return { state: isFree ? "wanted" : "taken", version, mark };
  }

  /**
   * True if the step allows this object to be replaced. A stream lacks the list of peers, so it names the version that the earlier
   * comparison found replaceable.
   */
  async #wasOffered(
    { store, name }: ObjectVersion,
    { version, received }: ObjectAttributes,
  ): Promise<boolean> {
    const wanted = this.#target.step?.objects?.find((each) => each.store === store && each.name === name);
    return received !== undefined && wanted?.replaces === version && (await this.#isOfReplica(received));
  }

  /**
   * True if the sender may replace an object with this mark. The same dataset suffices, because a restored source has another identity.
   * So does another replica of the same source, because two datasets may refer to one object.
   */
  async #mayReplace(sender: string, mark: ReceivedMark | undefined): Promise<boolean> {
    const { dataset, peers } = this.#target;
    if (mark === undefined) return false;
    if (mark.dataset === dataset) return true;
    if (mark.sender !== sender) {
      this.#peers ??= peers?.();
      if ((await this.#peers)?.has(mark.dataset) !== true) return false;
    }
    return await this.#isOfReplica(mark);
  }

  async #isOfReplica(mark: ReceivedMark): Promise<boolean> {
    this.#replicas ??= replicaIds(this.#parts, this.#target.root, this.#target.signal);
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
