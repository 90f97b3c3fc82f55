/*
 * A store of another volume as an origin. After an eviction the next request joins that volume again.
 */
import { HoldfastError, type Origin } from "@holdfast/environment";
import { LastingVolume } from "../lasting/lasting-volume.ts";
import type { VolumePort } from "../volume-port.ts";
import { failureOf, storeDriver } from "./store-driver.ts";

/** Opens a volume. It is a parameter, because an opening in turn needs origins. */
export type OpenVolume = (
  url: string,
  options: { readonly onLost: (error: Error) => void; readonly signal: AbortSignal },
) => Promise<VolumePort>;

/** The driver behind `volumeOrigin(url, store)`. */
export function volumeDriver({
  address,
  url,
  store,
  open,
}: {
  readonly address: string;
  readonly url: string;
  readonly store: string;
  readonly open: OpenVolume;
}): Origin {
  // No fsid is passed, because the URL may refer to a different volume by the next opening.
  const volume = new LastingVolume({ open: ({ onLost, signal }) => open(url, { onLost, signal }) });
  const drivers = volume.derive(async (current) =>
    storeDriver(await current.member.objects(store, { create: false }), address, () => void leave()),
  );
  return {
    describe: async (name, signal, onProgress) => (await driver(signal)).describe(name, signal, onProgress),
    async *read(name, version, start, end, signal) {
      yield* (await driver(signal)).read(name, version, start, end, signal);
    },
    async *list(folder, signal, options) {
      yield* (await driver(signal)).list?.(folder, signal, options) ?? [];
    },
    close: () => volume.close(),
  };

  async function driver(signal: AbortSignal): Promise<Origin> {
    try {
      return (await drivers.current(signal)).value;
    } catch (error) {
      if (!signal.aborted) await leave();
      throw failureOf(error, { origin: address });
    }
  }

  /** Leaves the volume, which is of no use without the store. */
  function leave(): Promise<void> {
    return volume.leave().catch((error: unknown) => {
      // The requests report the missing store, which is more useful than a failure to close.
      if (!(error instanceof HoldfastError)) throw error;
    });
  }
}
