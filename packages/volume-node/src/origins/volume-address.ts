/* Origins with an address of the form `volume:URL#STORE`. */
import { resolve } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { hasSecrets, type Origin } from "@holdfast/environment/internal";
import { lazyOrigin } from "@holdfast/origins";
import { type OpenVolume, volumeDriver } from "./volume-driver.ts";

/** The objects of a store on the volume at `source`, which is opened at the first request. */
export function storeOrigin(source: string, store: string, open: OpenVolume): Origin {
  if (source === "" || store === "") throw new RangeError("url and store must not be empty");
  if (hasSecrets(source))
    throw new RangeError("url must have no password or token: it is stored on the volume");
  const path = devicePath(source);
  // Store an absolute path, because other processes have other working directories.
  const url = path === undefined ? source : resolve(path);
  const address = `volume:${url}#${store.replace(/[%#]/g, encodeURIComponent)}`;
  return lazyOrigin(address, async () => volumeDriver({ address, url, store, open }));
}

/** The origin at `volume:URL#STORE`; undefined for any other address. */
export function volumeOriginAt(address: string, open: OpenVolume): Origin | undefined {
  const [, url, store = ""] = /^volume:(.+)#([^#]+)$/s.exec(address) ?? [];
  return url === undefined ? undefined : storeOrigin(url, store.replace(/%2[35]/g, decodeURIComponent), open);
}
