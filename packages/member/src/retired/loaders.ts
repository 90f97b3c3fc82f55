/* Releases up to 0.3 loaded these parts at their first use. Their programs still call these functions. */
import * as backupCode from "./backup-code.ts";
import * as endpointCode from "../endpoint/volume-endpoint.ts";
import * as checkedStore from "../objects/checked-store.ts";
import { MemberObjects } from "../stores/member-objects.ts";
import * as wholeReads from "../objects/whole-reads.ts";

/** The code for backups. */
export function loadBackup(): Promise<typeof backupCode> {
  return Promise.resolve(backupCode);
}

/** The code for replication. */
export function loadEndpoint(): Promise<typeof endpointCode> {
  return Promise.resolve(endpointCode);
}

/** The code for objects and caches. */
export function loadObjects(): Promise<typeof MemberObjects> {
  return Promise.resolve(MemberObjects);
}

/** The code that all implementations of a store share: the checks of arguments, and reads by name. */
export function loadStoreParts(): Promise<typeof checkedStore & typeof wholeReads> {
  return Promise.resolve({ ...checkedStore, ...wholeReads });
}
