/* Types that `holdfast run` and its services share. */
import type { FenceScope } from "@holdfast/environment";
import type { LocalSuper } from "@holdfast/volume-node";
import type { Logger } from "pino";
import type { RunMembership } from "./run-membership.ts";

/** The input of `run`. */
export interface RunCommand {
  readonly url: string;
  readonly listen: string | false;
  readonly http: HttpCommand | undefined;
  readonly name: string | undefined;
  /** The file of clients without the disk, and where they connect. */
  readonly clients: { readonly path: string; readonly listen: string } | undefined;
  readonly isCopy: boolean;
  /** The fence by name. */
  readonly fence?: string | undefined;
  /** Executable that cuts dead members off, when this member serves. */
  readonly fenceAgent: string | undefined;
  readonly fenceScope: FenceScope;
  /** Time limit for joining. Undefined means no limit. */
  readonly openTimeoutMs: number | undefined;
  /** Memory for reading. If undefined, it depends on the machine's memory. */
  readonly cacheBytes: number | undefined;
  /** The value of `--timing`. */
  readonly times?: string | undefined;
  readonly usesPageCache: boolean;
  readonly logLevel: string;
  readonly isJson: boolean;
}

/** The context of a service. */
export interface RunningMember {
  readonly command: RunCommand;
  readonly membership: RunMembership;
  readonly found: LocalSuper;
  /** Where the commands of this host look for the member. */
  readonly addresses: readonly string[];
  readonly log: Logger;
  /** Aborts at SIGTERM or SIGINT. */
  readonly signal: AbortSignal;
}

/** A service that runs beside the member. */
export interface RunService {
  /** Its fields in the JSON that announces the member. */
  readonly facts?: object;
  /** The same facts as text. */
  readonly line?: string;
  close(): Promise<void>;
}

/** Where to serve the status. */
export interface HttpCommand {
  readonly address: string;
  readonly allowedHosts: readonly string[];
  readonly showJobData: boolean;
}
