/* `holdfast fill`: fetches for other members, so that only this process needs the origin's credentials. */
import { PRIVATE_MARK } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";
import { runService, type ServiceCommand } from "../reach/lasting-service.ts";
import { type OriginFlags, withOrigin } from "../options/origin-flags.ts";
import { openCache } from "./cache.ts";

const PROGRESS_EVERY_MS = 5000;

/** Fetches until SIGTERM or SIGINT. */
export function runFill(command: ServiceCommand, store: string, flags: OriginFlags): Promise<void> {
  return withOrigin(flags, (origin) =>
    runService(command, async ({ volume, log, signal, announce }) => {
      const cache = await openCache(volume, store, { origin, signal });
      if (origin === undefined) checkStoredOrigin((await cache.usage({ signal })).origin);
      let [fetchedBytes, toldBytes] = [0, 0];
      const timer = setInterval(() => {
        if (fetchedBytes === toldBytes) return;
        const bytesPerSecond = Math.round((1000 * (fetchedBytes - toldBytes)) / PROGRESS_EVERY_MS);
        toldBytes = fetchedBytes;
        log.info({ event: "fill.progressed", store, fetchedBytes, bytesPerSecond }, "fetching");
      }, PROGRESS_EVERY_MS);
      try {
        // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- a store is no array
        const filling = cache.fill({
          signal,
          onFetched: ({ start, end }) => {
            fetchedBytes += end - start;
          },
        });
        // A script starts its readers after the announcement, so the server must know of this filler by then.
        await Promise.race([filling, cache.cacheStatus({ signal })]);
        const { pid } = process;
        announce({ store, pid }, `filling cache "${store}" as process ${pid}; stop it with SIGTERM`);
        await filling;
      } finally {
        clearInterval(timer);
      }
      log.info({ event: "fill.stopped", store, fetchedBytes }, "stopping");
    }),
  );
}

/** A filler that can fetch nothing would only make readers wait. */
function checkStoredOrigin(address: string | undefined): void {
  if (address === undefined)
    throw new UsageError("the volume does not hold this cache's origin: give it with --origin");
  const hasCredentials = Boolean(process.env["HOLDFAST_ORIGIN_AUTHORIZATION"]) && address.startsWith("http");
  if ((hasCredentials || address.endsWith(PRIVATE_MARK)) && !process.env["HOLDFAST_ORIGINS"])
    throw new UsageError(
      `credentials are sent only to an address that you name: add --origin; the cache has ${address.replace(PRIVATE_MARK, "")}`,
    );
}
