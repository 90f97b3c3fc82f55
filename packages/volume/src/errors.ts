import {
  errorClass,
  type ErrorClass,
  type ErrorOf,
  firstCause,
  hexId,
  HoldfastError,
  pathOperand,
  suggestedCommand,
  withoutSecrets,
} from "@holdfast/environment/internal";
import { MEMBERS_MAX, Refusal } from "./protocol.ts";
import { otherBuild, RELEASE } from "./format-version.ts";
import { fenceRemedy } from "./remedies.ts";

/** This member was evicted while it was silent: its locks and blocks belong to others now. */
export interface EvictedError extends ErrorOf<"ERR_HOLDFAST_EVICTED", { rid: bigint }> {}
export const EvictedError: ErrorClass<EvictedError> = errorClass(
  { name: "EvictedError", code: "ERR_HOLDFAST_EVICTED", category: "fenced" },
  ({ rid }) =>
    `member ${hexId(rid)} was evicted: a handle of open() joins again by itself; with openVolume(), calls that had not returned have an unknown outcome; open the volume again`,
);

/** The volume's server is alive, but its writes are not visible on the device of this process. */
export interface DeviceNotSharedError extends ErrorOf<
  "ERR_HOLDFAST_DEVICE_NOT_SHARED",
  { device: string; address: string }
> {}
export const DeviceNotSharedError: ErrorClass<DeviceNotSharedError> = errorClass(
  { name: "DeviceNotSharedError", code: "ERR_HOLDFAST_DEVICE_NOT_SHARED", category: "usage" },
  ({ device, address }) => {
    const command = suggestedCommand(["holdfast", "run", pathOperand(withoutSecrets(device)), "--copy"]);
    return `the server at ${address} is alive, but ${device} does not show what it writes. If both use one disk, a cache on one of the hosts hides the writes, and a second server would destroy data: turn that cache off. If this device is a copy, confirm that once with "${command}", or with the option isCopy`;
  },
);

/** This process did not become a member within its time limit. The attempt leaves nothing behind. */
export class OpenTimeoutError extends HoldfastError<
  "ERR_HOLDFAST_OPEN_TIMEOUT",
  { readonly waitedMs: number }
> {
  static override readonly name: string = "OpenTimeoutError";

  /** @param awaited - The event or condition that the process waited for. */
  constructor(waitedMs: number, awaited: string, options?: ErrorOptions) {
    super(
      "ERR_HOLDFAST_OPEN_TIMEOUT",
      "retry",
      `the volume could not be opened in the time given for it: it waited for ${awaited}`,
      { waitedMs },
      options,
    );
  }
}

/** The volume was closed by this program. */
export interface ClosedError extends ErrorOf<"ERR_HOLDFAST_CLOSED"> {}
export const ClosedError: ErrorClass<ClosedError> = errorClass(
  { name: "ClosedError", code: "ERR_HOLDFAST_CLOSED", category: "usage" },
  () => "the volume is closed",
);

/** The server permanently refused this member. */
export class SessionRefusedError extends HoldfastError<
  "ERR_HOLDFAST_SESSION_REFUSED",
  { readonly refusal: number }
> {
  static override readonly name: string = "SessionRefusedError";

  /** The server's release, if it uses other messages. */
  readonly serverRelease: string | undefined;

  /** @param serverRelease - The server's release. Pass it if the server uses the messages of another release. */
  constructor(refusal: number, serverRelease?: string, message?: string) {
    super(
      "ERR_HOLDFAST_SESSION_REFUSED",
      "usage",
      message ??
        (serverRelease === undefined
          ? `the server refused this member with code ${refusal}: it serves another volume`
          : `the volume is served by ${otherBuild(serverRelease)}, this is Holdfast ${RELEASE}, and these two cannot be members of one volume: use ${serverRelease === RELEASE ? "that build" : serverRelease} here too, or stop its members and then start this one`),
      { refusal },
    );
    this.serverRelease = serverRelease;
  }
}

/** The server refused an operation. */
export interface OperationRefusedError extends ErrorOf<
  "ERR_HOLDFAST_OPERATION_REFUSED",
  { command: number; refusal: number }
> {}
export const OperationRefusedError: ErrorClass<OperationRefusedError> = errorClass(
  { name: "OperationRefusedError", code: "ERR_HOLDFAST_OPERATION_REFUSED", category: "protocol" },
  ({ command, refusal }) =>
    refusal === Refusal.tooManyMembers
      ? `the volume has ${MEMBERS_MAX} members, or has used up its numbers for members: close it in another process, or connect as a client`
      : `the server refused command ${command} with code ${refusal}`,
);

/** A server could not reach its own address, and has stepped down. */
export class OwnAddressError extends HoldfastError<
  "ERR_HOLDFAST_OWN_ADDRESS",
  { readonly term: bigint; readonly address: string }
> {
  static override readonly name: string = "OwnAddressError";

  /** @param waitedMs - How long the server tried to reach the address, in milliseconds. */
  constructor(term: bigint, address: string, waitedMs: number, options?: ErrorOptions) {
    super(
      "ERR_HOLDFAST_OWN_ADDRESS",
      "io",
      `the server of term ${term} steps down: for ${waitedMs} ms its own process could not reach it at ${address}; it can serve again once this host can connect to that address; or open the volume again and listen at another address`,
      { term, address },
      options,
    );
  }
}

/** The volume has fewer voters than the requested number of votes. */
export interface TooFewVotersError extends ErrorOf<"ERR_HOLDFAST_TOO_FEW_VOTERS", { votes: number }> {}
export const TooFewVotersError: ErrorClass<TooFewVotersError> = errorClass(
  { name: "TooFewVotersError", code: "ERR_HOLDFAST_TOO_FEW_VOTERS", category: "conflict" },
  ({ votes }) =>
    `fewer than ${votes} voters are members now, and with ${votes} votes they could not replace their server: start more of them first, or use --force`,
);

/** The device refused a write of this member, or did not confirm it, and so this member left the volume. */
export interface FlushFailedError extends ErrorOf<"ERR_HOLDFAST_FLUSH_FAILED", { rid: bigint }> {}
export const FlushFailedError: ErrorClass<FlushFailedError> = errorClass(
  { name: "FlushFailedError", code: "ERR_HOLDFAST_FLUSH_FAILED", category: "io" },
  ({ rid }, options) =>
    `member ${hexId(rid)} could not write and left the volume${firstCause(options?.cause)}: its acknowledged writes are in its journal, and other members replay them; open the volume again when the device accepts writes`,
);

/** Codes of {@link FenceRefusedError}. */
export type FenceRefusedCode =
  | "ERR_HOLDFAST_FENCE_LIVING"
  | "ERR_HOLDFAST_FENCE_SERVES"
  | "ERR_HOLDFAST_FENCE_UNKNOWN";

/** The server refused an operator's request to fence a member. */
export class FenceRefusedError extends HoldfastError<FenceRefusedCode, { readonly rid: bigint }> {
  static override readonly name: string = "FenceRefusedError";

  constructor(code: FenceRefusedCode, rid: bigint, why: string, options?: ErrorOptions) {
    super(code, "usage", `member ${hexId(rid)} ${why}`, { rid }, options);
  }
}

/** The error for a server's refusal to fence a member; undefined if the refusal is not specific to fencing. */
export function fenceRefused(rid: bigint, cause: OperationRefusedError): FenceRefusedError | undefined {
  switch (cause.facts.refusal) {
    case Refusal.living:
      return new FenceRefusedError(
        "ERR_HOLDFAST_FENCE_LIVING",
        rid,
        "is connected: stop its process, or evict it by force when it is cut off from the volume",
        { cause },
      );
    case Refusal.serves:
      return new FenceRefusedError(
        "ERR_HOLDFAST_FENCE_SERVES",
        rid,
        "serves the volume now: stop its process, and fence it at its successor",
        { cause },
      );
    case Refusal.unknownMember:
      return new FenceRefusedError(
        "ERR_HOLDFAST_FENCE_UNKNOWN",
        rid,
        "is not a member, and has no blocks in quarantine: it was already released, or never was a member",
        { cause },
      );
    default:
      return undefined;
  }
}

/** Codes of {@link NoSpaceError}. */
export type NoSpaceErrorCode = "ERR_HOLDFAST_NO_SPACE" | "ERR_HOLDFAST_SPACE_QUARANTINED";

/** The volume has no free blocks that this write may use. */
export class NoSpaceError extends HoldfastError<NoSpaceErrorCode, { readonly blocks: number }> {
  static override readonly name: string = "NoSpaceError";

  /**
   * @param code - `ERR_HOLDFAST_SPACE_QUARANTINED` if the quarantine holds much of the volume.
   * @param url - The volume, for the command that the message suggests.
   */
  constructor(blocks: number, what: string, code: NoSpaceErrorCode = "ERR_HOLDFAST_NO_SPACE", url?: string) {
    const remedy =
      code === "ERR_HOLDFAST_NO_SPACE"
        ? 'the rest is kept for deletions, upkeep and new members; delete data, destroy snapshots, release quarantined space, or enlarge the volume with "holdfast grow"'
        : `dead members may still write to much of it: ${fenceRemedy(url)}`;
    const missing = blocks > 1 ? `${blocks} free blocks` : "free blocks";
    super(code, "retry", `the volume has no ${missing} for ${what}: ${remedy}`, { blocks });
  }
}

/** The server replaces nodes faster than a check reads them. */
export interface CheckOutrunError extends ErrorOf<"ERR_HOLDFAST_CHECK_OUTRUN"> {}
export const CheckOutrunError: ErrorClass<CheckOutrunError> = errorClass(
  { name: "CheckOutrunError", code: "ERR_HOLDFAST_CHECK_OUTRUN", category: "retry" },
  () =>
    "the server commits faster than this process reads the device: check on the server's host, or when there are fewer writes",
);
