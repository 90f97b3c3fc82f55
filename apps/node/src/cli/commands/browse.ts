/*
 * `holdfast browse`: a page that shows the data.
 *
 * People leave it running for days. So it opens the database anew for each page, and holds nothing in between: no lock, no part in an
 * election, and no file that a restore wants to replace.
 */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { open } from "@holdfast/database";
import { deferAsync, signalWithin, SILENT_LOGGER } from "@holdfast/environment/internal";
import { HttpRefusal, listenHttp, parseHttpAddress } from "@holdfast/http";
import { locationOf } from "@holdfast/monitoring";
import { isMemberAddress } from "@holdfast/remote";
import { UsageError } from "@holdfast/text";
import { browseHandler } from "../browse/handler.ts";
import type { Visit } from "../browse/view.ts";
import { interruptible } from "../ending.ts";
import { parseWait } from "../options/common-options.ts";
import { print, printedWarnings } from "../output/output.ts";

/** The options of `browse`. */
export interface BrowseFlags {
  readonly http: string;
  readonly wait: string;
  readonly json?: boolean;
  readonly isFolder?: boolean;
}

const LOOPBACK: ReadonlySet<string> = new Set(["127.0.0.1", "::1"]);

/** Serves until SIGTERM or SIGINT. */
export function runBrowse(
  location: string,
  { http, wait, json = false, isFolder = false }: BrowseFlags,
): Promise<void> {
  const [address, waitMs] = [parseHttpAddress(http), parseWait(wait)];
  if (!LOOPBACK.has(address.host))
    throw new UsageError(
      "browse listens only on 127.0.0.1 or [::1]: give --http a port, and reach it from elsewhere with ssh -L",
    );
  if (isMemberAddress(location))
    throw new UsageError("browse reads the database itself: run it on a host that has the volume");
  // Unless the database is a folder, this process does not listen, and so never becomes the server: members on other
  // hosts could not reach it.
  const options = { readOnly: true, ...(!isFolder && { volume: { listen: false as const } }) };
  return interruptible(async (ending) => {
    const visit = async <T>(read: (visit: Visit) => Promise<T>, left: AbortSignal): Promise<T> => {
      const signal = signalWithin(waitMs, AbortSignal.any([ending, left]));
      try {
        const db = await open(location, { ...options, signal });
        return await read({ db, signal }).finally(() => db.close());
      } catch (cause) {
        if (!signal.aborted) throw cause;
        throw new HttpRefusal(
          503,
          `The database did not answer within ${wait} s. "holdfast status" shows its processes.`,
          { cause },
        );
      }
    };
    // The database is opened once at the start, so that a wrong path fails in the terminal and not later in the
    // browser.
    const volume = { ...options.volume, openTimeoutMs: waitMs };
    await (await open(location, { ...options, volume, signal: ending })).close();
    const token = randomBytes(16).toString("hex");
    const handler = browseHandler({ title: locationOf(location), token, visit });
    const listener = await listenHttp(address, handler, { ...SILENT_LOGGER, ...printedWarnings(json) });
    await using _ = deferAsync(() => listener.close(0));
    const url = `${listener.url}${token}/`;
    await print(json, { url, pid: process.pid }, [`open ${url} in a browser; stop with Ctrl-C`]);
    if (!ending.aborted) await once(ending, "abort");
  });
}
