import type { Origin } from "@holdfast/environment";
import type { HttpOriginOptions } from "@holdfast/origins";
import { openByPlan } from "../open-volume.ts";
import { givenOrigin } from "./origin-at.ts";

/**
 * The origin at an address that the user gave: `http(s)://…`, `s3://BUCKET/FOLDER`, `volume:URL#STORE`, or a directory. The options are
 * for HTTP, and `proxy` also for S3; `HOLDFAST_ORIGIN_AUTHORIZATION`, `HOLDFAST_ORIGIN_CA_FILE` and `HOLDFAST_ORIGIN_TOKEN_SERVER`
 * supply their defaults.
 *
 * @throws RangeError when the address has none of these forms.
 */
export function openOrigin(address: string, given?: HttpOriginOptions): Origin {
  return givenOrigin(address, openByPlan, given);
}
