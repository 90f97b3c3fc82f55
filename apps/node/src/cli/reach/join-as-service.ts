import { openGrowing } from "@holdfast/database";
import type { Logger } from "@holdfast/environment";
import { type LastingObjects, openLastingObjects } from "@holdfast/volume-node";

/** How a service takes part in the volume. */
export interface ServiceMembership {
  readonly url: string;
  readonly listen: string | false;
  readonly name: string | undefined;
  /** Undefined: it waits until it is a member. */
  readonly openTimeoutMs: number | undefined;
}

const WAITING_MS = 15_000;

/** Becomes a member, and warns while there is no server. */
export function joinAsService(
  { url, listen, name, openTimeoutMs }: ServiceMembership,
  { log, signal }: { readonly log: Logger; readonly signal: AbortSignal },
): Promise<LastingObjects> {
  const waiting = setInterval(
    () => log.warn({ event: "run.waiting", isVoter: listen !== false }, "no server yet"),
    WAITING_MS,
  );
  return openLastingObjects(
    url,
    {
      listen,
      log,
      signal,
      ...(name === undefined ? {} : { name }),
      ...(openTimeoutMs === undefined ? {} : { openTimeoutMs }),
    },
    openGrowing,
  ).finally(() => clearInterval(waiting));
}
