import { optionsOf, type Origin } from "@holdfast/environment";
import {
  HTTP_ORIGIN_OPTIONS,
  httpOrigin as originAt,
  type HttpOriginOptions,
} from "@holdfast/origins/internal";
import { RELEASE } from "@holdfast/volume/release";

/**
 * The objects below an `http:` or `https:` URL. A user name, a password and a query are sent with each request, and are left out of
 * `address`.
 *
 * @example
 * await volume.objects("models", { origin: httpOrigin("https://example.org/models/") });
 */
export function httpOrigin(url: string, given?: HttpOriginOptions): Origin {
  const options = optionsOf(given, HTTP_ORIGIN_OPTIONS);
  return originAt(url, { ...options, userAgent: options.userAgent ?? `holdfast/${RELEASE}` });
}
