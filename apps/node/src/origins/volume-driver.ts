/*
 * Keeps this process a member of the volume that is an origin. After an eviction the next request joins it again.
 */
import { HoldfastError, type Origin } from "@holdfast/environment";
import { lazyOrigin } from "@holdfast/origins";
import { openVolume, type Volume } from "../open-volume.ts";
import { failureOf, storeDriver } from "./store-driver.ts";

/** The driver behind `volumeOrigin(url, store)`. */
export function volumeDriver({
  address,
  url,
  store,
}: {
  readonly address: string;
  readonly url: string;
  readonly store: string;
}): Origin {
  const origin = lazyOrigin(address, async (signal) => {
    let volume: Volume | undefined;
    try {
      volume = await openVolume(url, { signal, onLost: leave });
      const driver = storeDriver(await volume.objects(store, { create: false, signal }), address, leave);
      return { ...driver, close: volume.close.bind(volume) };
    } catch (error) {
      await volume?.close();
      throw failureOf(error, { origin: address });
    }
  });
  return origin;

  function leave(): void {
    origin.close().catch((error: unknown) => {
      // A lost member cannot say farewell. Its requests have reported the loss.
      if (!(error instanceof HoldfastError)) throw error;
    });
  }
}
