/*
 * Restricts an endpoint to a list of object stores. They are listed by name: a client writes its own items, so a reference in an item
 * must not grant access.
 */
import { quoteForShell, wrongType } from "@holdfast/environment/internal";
import { checkStoreName, type PlainStore } from "@holdfast/object-store/internal";
import { VolumeEndpointError } from "./endpoint-error.ts";
import type { EndpointParts } from "./endpoint-parts.ts";

/** Accepts a list of names of stores. */
export function checkStoreNames(name: string, value: unknown): void {
  if (!Array.isArray(value)) throw wrongType(name, "an array", value);
  for (const store of value) checkStoreName(name, store);
}

/** The stores of the volume that the endpoint may use. */
export async function givenStores(
  parts: EndpointParts,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string, PlainStore>> {
  return new Map([...(await parts.stores(signal))].filter(([name]) => isGiven(parts, name)));
}

/** Throws unless the endpoint may use the store. The message does not reveal whether the store exists. */
export function checkGiven(parts: EndpointParts, store: string): void {
  if (isGiven(parts, store)) return;
  throw new VolumeEndpointError(
    "ERR_HOLDFAST_REPLICA_STORE",
    `this client may not use the object store ${JSON.stringify(store)}. To allow it, add \`stores: [${JSON.stringify(store)}]\` to its entry in the clients file, or \`${quoteForShell(["--store", store])}\` to its line in authorized_keys.`,
  );
}

function isGiven(parts: EndpointParts, store: string): boolean {
  return parts.givenStores?.has(store) ?? true;
}
