/* Copies the settings of object stores: the sender describes them, and the receiver applies them. */
import { isSameOrigin, type StoreDescription, type StoresPage } from "@holdfast/environment/internal";
import { checkStoreName, type StoreSettings, type StoreState } from "@holdfast/object-store/internal";
import { cacheNoteOf } from "@holdfast/on-demand/internal";
import type { EndpointParts } from "./endpoint-parts.ts";
import { checkGiven, givenStores } from "./given-stores.ts";

/** A page travels in one message. */
const PAGE_STORES_MAX = 64;

/** Returns one page of the stores. `position` is the name of the last store of the previous page. */
export async function describeStores(
  parts: EndpointParts,
  position: string | undefined,
  signal: AbortSignal | undefined,
): Promise<Omit<StoresPage, "isWhole">> {
  const later = [...(await givenStores(parts, signal)).values()]
    .filter(({ name }) => name > (position ?? ""))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const stores = later.slice(0, PAGE_STORES_MAX).map(({ state }) => descriptionOf(state));
  return {
    stores,
    next: later.length > stores.length ? stores.at(-1)?.name : undefined,
    isConfined: parts.givenStores !== undefined,
  };
}

/** See `VolumeCopyCalls.putStore`. */
export async function takeStore(
  parts: EndpointParts,
  { name, limitBytes, origin, note }: StoreDescription,
  signal: AbortSignal | undefined,
): Promise<StoreDescription | undefined> {
  checkStoreName("name", name);
  checkGiven(parts, name);
  const settings = { limitBytes, origin, note: note && Uint8Array.from(note) };
  // Validate the note: this throws if members could not decode it.
  cacheNoteOf(settings);
  const find = async (): Promise<StoreState | undefined> => (await parts.stores(signal)).get(name)?.state;
  const former = (await find())?.settings;
  // A confined client may not change settings. A limit is the administrator's quota, and an origin would let the client make this host
  // fetch from any address.
  if (parts.givenStores !== undefined) {
    if (former === undefined && note === undefined) await parts.member.objects(name, { signal });
  } else if (former === undefined || (former.note === undefined) === (note === undefined)) {
    // Two origins may use the same version for different bytes.
    if (former?.note !== undefined && !hasSameOrigin(former, settings))
      await parts.member.dropObjectStore(name, { signal });
    await parts.putStore(name, settings, signal);
  }
  const state = await find();
  return state && descriptionOf(state);
}

function hasSameOrigin({ origin: one }: StoreSettings, { origin: other }: StoreSettings): boolean {
  return one === undefined || other === undefined ? one === other : isSameOrigin(one, other);
}

function descriptionOf({ name, settings: { limitBytes, origin, note } }: StoreState): StoreDescription {
  return { name, limitBytes, origin, note: note && [...note] };
}
