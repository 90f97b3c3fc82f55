/* The status page, metrics and probes for programs. */
import type { RequestListener } from "node:http";
import {
  checkText,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
} from "@holdfast/environment/internal";
import { checkHostName, listOf } from "../object-handler.ts";
import type { ShownVolume, StatusHandlerOptions } from "./status-site.ts";
import { StatusSite } from "./status-site.ts";

const OPTIONS: OptionChecks<StatusHandlerOptions> = {
  basePath: (name, value) => {
    checkText(name, value);
    if (!/^(?:\/[\w.~-]+)*\/?$/.test(value)) throw outOfRange(name, 'a path such as "/holdfast"', value);
  },
  allowedHosts: listOf(checkHostName),
  log: objectWith("debug", "info", "warn", "error"),
};

/**
 * Makes a handler that answers as `holdfast run --http` does: `/`, `/metrics`, `/healthz`, `/readyz`, `/status.json` and `/grafana.json`. It
 * changes nothing, and checks no credentials.
 *
 * @param volume - A volume, or a function that gives the volume of the moment, and undefined while it is being opened.
 * @example
 * createServer(createStatusHandler(volume)).listen(9420, "127.0.0.1");
 */
export function createStatusHandler(
  volume: ShownVolume | (() => ShownVolume | undefined),
  given?: StatusHandlerOptions,
): RequestListener {
  if (typeof volume !== "function") objectWith("overview", "statfs")("volume", volume);
  const options = optionsOf(given, OPTIONS);
  const own = { ...options, allowedHosts: structuredClone(options.allowedHosts) };
  const site = new StatusSite(typeof volume === "function" ? volume : () => volume, own);
  void site.beginCounting();
  return (request, response) => {
    site.respond(request, response).catch((error: Error) => response.destroy(error));
  };
}
