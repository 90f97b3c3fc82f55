import { fileURLToPath } from "node:url";
import { messageOf } from "@holdfast/environment/stable";
import { openError } from "./device-request.ts";
import { isNbdUrl } from "./nbd/nbd-url.ts";

/**
 * The path that a URL means: `file:PATH`, `file:///PATH` or a plain path; undefined for devices that have none.
 *
 * @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_OPEN` when a `file://` URL names another host, or no path in UTF-8.
 */
export function devicePath(url: string): string | undefined {
  if (url.startsWith("file://")) return pathOfFileUrl(url);
  if (url.startsWith("file:")) return url.slice("file:".length);
  return isNbdUrl(url) || /^[a-z][a-z0-9+.-]+:/i.test(url) ? undefined : url;
}

function pathOfFileUrl(url: string): string {
  try {
    return fileURLToPath(url);
  } catch (cause) {
    throw openError(
      url,
      `it does not name a file on this host (${messageOf(cause)}): write its path instead`,
      cause,
    );
  }
}
