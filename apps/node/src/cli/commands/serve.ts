/* `holdfast serve`: objects over HTTP. */
import { once } from "node:events";
import {
  checkHostName,
  checkPublicUrl,
  createObjectHandler,
  listenHttp,
  parseHttpAddress,
} from "@holdfast/http";
import { parseCount, UsageError } from "@holdfast/text";
import { runService, type ServiceCommand } from "../reach/lasting-service.ts";

/** The options of `serve`. */
export interface ServeFlags {
  readonly http: string;
  readonly root?: string;
  readonly list?: boolean;
  readonly allowHost: readonly string[];
  readonly rewriteLinks?: boolean;
  readonly publicUrl?: string;
  readonly requests: string;
  readonly timeout: string;
  readonly grace: string;
}

/** Serves until SIGTERM or SIGINT. */
export function runServe(
  command: ServiceCommand,
  stores: readonly string[],
  flags: ServeFlags,
): Promise<void> {
  const { root, list, allowHost, rewriteLinks, publicUrl } = flags;
  if (root !== undefined && stores.length > 0)
    throw new UsageError("--root serves one store: name no others");
  if (root === undefined && stores.length === 0)
    throw new UsageError(
      'name the stores that every client may read, as in "holdfast serve ./data public"; "holdfast object list URL" lists them',
    );
  for (const name of allowHost) checkHostName("--allow-host", name);
  if (publicUrl !== undefined) checkPublicUrl("--public-url", publicUrl);
  const address = parseHttpAddress(flags.http);
  const graceMs = 1000 * parseCount("--grace", flags.grace, { least: 0, most: 86_400 });
  const options = {
    root,
    stores: stores.length === 0 ? undefined : stores,
    list,
    allowedHosts: address.host.includes(":") ? allowHost : [...allowHost, address.host],
    rewriteLinks,
    publicUrl,
    requestsMax: parseCount("--requests", flags.requests, { least: 1, most: 16_000 }),
    waitMs: 1000 * parseCount("--timeout", flags.timeout, { least: 1, most: 86_400 }),
  };
  return runService(command, async ({ volume, log, signal, announce }) => {
    // Report a mistyped name now, and not as a 404 later.
    for (const name of root === undefined ? stores : [root])
      await volume.objects(name, { create: false, signal });
    const listener = await listenHttp(address, createObjectHandler(volume, { ...options, log }), log);
    const { url } = listener;
    const { pid } = process;
    if (!listener.isLoopback)
      log.warn({ event: "http.exposed", url }, "other hosts can read the served stores without credentials");
    announce({ url, pid }, `serving ${url} as process ${pid}; stop it with SIGTERM`);
    if (!signal.aborted) await once(signal, "abort");
    log.info({ event: "http.stopping", graceMs }, "stopping");
    await listener.close(graceMs);
  });
}
