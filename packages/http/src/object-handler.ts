/* The request handler for programs. */
import type { RequestListener } from "node:http";
import {
  type Check,
  checkBoolean,
  checkText,
  integerIn,
  numberIn,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
  wrongType,
} from "@holdfast/environment/internal";
import { type ObjectHandlerOptions, Responder } from "./responder.ts";
import type { StoreSource } from "./served-stores.ts";

const checkTime = numberIn(1, 0x7fff_ffff);

const OPTIONS: OptionChecks<ObjectHandlerOptions> = {
  stores: listOf(checkText),
  root: checkText,
  list: checkBoolean,
  rewriteLinks: checkBoolean,
  publicUrl: checkPublicUrl,
  allowedHosts: listOf(checkHostName),
  requestsMax: integerIn(1, 1_000_000),
  waitMs: checkTime,
  stallMs: checkTime,
  log: objectWith("debug", "info", "warn", "error"),
};

/**
 * Makes a handler that serves the objects of the named stores read-only, as `holdfast serve` does. It checks no credentials.
 *
 * @example
 * createServer(createObjectHandler(volume, { stores: ["models"] })).listen(8080, "127.0.0.1");
 */
export function createObjectHandler(volume: StoreSource, given: ObjectHandlerOptions): RequestListener {
  objectWith("objects", "objectStores")("volume", volume);
  const options = optionsOf(given, OPTIONS);
  if (options.root !== undefined && options.stores !== undefined)
    throw new TypeError("options.root and options.stores exclude each other");
  if (options.root === undefined && options.stores === undefined)
    throw new TypeError("name the stores that every client may read, in options.stores or options.root");
  const own = {
    ...options,
    stores: structuredClone(options.stores),
    allowedHosts: structuredClone(options.allowedHosts),
  };
  const responder = new Responder(volume, own);
  return (request, response) => {
    responder.respond(request, response).catch((error: Error) => response.destroy(error));
  };
}

/** Checks an entry of `allowedHosts`. */
export function checkHostName(name: string, value: unknown): void {
  checkText(name, value);
  if (!/^(?:\*|[\w.-]+)$/.test(value))
    throw outOfRange(name, 'a host name without scheme and port, or "*"', value);
}

/** Checks `publicUrl`. */
export function checkPublicUrl(name: string, value: unknown): void {
  checkText(name, value);
  if (!/^https?:\/\//i.test(value) || !URL.canParse(value))
    throw outOfRange(name, "an http or https URL", value);
}

/** Checks each entry of an array. */
export function listOf(check: Check): Check {
  return (name, value) => {
    if (!Array.isArray(value)) throw wrongType(name, "an array", value);
    for (const [index, entry] of value.entries()) check(`${name}[${index}]`, entry);
  };
}
