/* `holdfast ttl`. */
import { checkItem, getLifetime, lifetimeOf, refuseVersion } from "@holdfast/remote";
import { nameOfKey, NotFoundError } from "@holdfast/text";
import { toExportedKey } from "../options/record-format.ts";
import { print } from "../output/output.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { withItems } from "../reach/with-items.ts";
import type { ItemsTarget } from "./items.ts";

/** Prints the seconds that an item has left, or else "ephemeral" or "permanent". */
export function runTtl(target: ItemsTarget, key: Buffer, reach: ReachOptions): Promise<void> {
  const { dataset, isJson } = target;
  checkItem(key, undefined);
  refuseVersion(dataset);
  return withItems(target, { ...reach, use: "reading" }, async (access) => {
    const lifetime = lifetimeOf(await access.call(getLifetime, { dataset: { name: dataset }, key }));
    if (lifetime === undefined)
      throw new NotFoundError(`there is no key ${nameOfKey(key)} in dataset "${dataset}"`);
    const kind = lifetime.ephemeral ? "ephemeral" : "permanent";
    const line = lifetime.expiresMs === undefined ? kind : String(Math.ceil(lifetime.expiresMs / 1000));
    await print(isJson, { ...toExportedKey(key), ...lifetime, dataset }, [line]);
  });
}
