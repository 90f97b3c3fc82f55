/* The status page, metrics and probes for programs. */
import type { RequestListener } from "node:http";
import {
  checkBoolean,
  checkFunction,
  checkText,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
} from "@holdfast/environment/internal";
import { checkHostName, listOf } from "../object-handler.ts";
import { checkToken } from "./access.ts";
import { type ShownVolume, type StatusHandlerOptions, StatusSite } from "./status-site.ts";

/** A handle returned by `open`. */
export interface ShownDatabase {
  readonly name: string;
  datasets(): Promise<readonly string[]>;
}

const OPTIONS: OptionChecks<StatusHandlerOptions> = {
  basePath: (name, value) => {
    checkText(name, value);
    if (!/^(?:\/[\w.~-]+)*\/?$/.test(value)) throw outOfRange(name, 'a path such as "/holdfast"', value);
  },
  allowedHosts: listOf(checkHostName),
  token: checkToken,
  authorize: checkFunction,
  showJobData: checkBoolean,
  log: objectWith("debug", "info", "warn", "error"),
};

/**
 * Makes a handler that answers as `holdfast run --http` does: `/`, `/metrics`, `/healthz`, `/readyz`, `/status.json` and `/grafana.json`. It
 * changes nothing. Everybody gets the probes, the figures, and the names of queues and datasets. All other text needs `token` or `authorize`.
 *
 * @param volume - A database, a volume, or a function that returns the current volume, or undefined while it is being opened.
 * @example
 * createServer(createStatusHandler(db)).listen(9420, "127.0.0.1");
 */
export function createStatusHandler(
  volume: ShownDatabase | ShownVolume | (() => ShownVolume | undefined),
  given?: StatusHandlerOptions,
): RequestListener {
  const shown = sourceOf(volume);
  const options = optionsOf(given, OPTIONS);
  // Only a database has the property `diskFailure`. It is read by reflection, because the published type leaves it out.
  const diskFailure = (): unknown => Reflect.get(volume, "diskFailure");
  const own = { ...options, diskFailure, allowedHosts: structuredClone(options.allowedHosts) };
  const site = new StatusSite(shown, own);
  void site.beginCounting();
  return (request, response, next?: unknown) => {
    // As Express middleware, the handler passes a request outside `basePath` on to `next`.
    if (typeof next === "function" && site.isOutside(request)) return void next();
    site.respond(request, response).catch((error: Error) => response.destroy(error));
  };
}

function sourceOf(given: Parameters<typeof createStatusHandler>[0]): () => ShownVolume | undefined {
  if (typeof given === "function") return given;
  const presentVolume: unknown = Reflect.get(Object(given), "presentVolume");
  // Only a database has the method `presentVolume`, which its published type leaves out.
  if (typeof presentVolume === "function") return () => presentVolume.call(given) as ShownVolume | undefined;
  objectWith("overview", "statfs")("volume", given);
  return () => given as ShownVolume;
}
