/* The messages between a process and its server's thread. Everything else passes between their members, as between any two. */
import {
  type FenceScope,
  fromPlain,
  HoldfastError,
  isError,
  messageOf,
  type PlainError,
  toPlain,
} from "@holdfast/environment/internal";
import type { MemberSettings } from "../../node-member.ts";

/** The volume, and the settings that the deputy shares with its principal. */
export interface DeputySettings {
  readonly url: string;
  /** `identity` of the principal's device. */
  readonly identity: string;
  readonly fsid: bigint;
  readonly usesPageCache: boolean;
  readonly fence?: string | undefined;
  readonly fenceAgent: string | undefined;
  readonly fenceScope: FenceScope | undefined;
  /** Given if the principal grows the volume. */
  readonly grower?: { readonly mayGainSpares: boolean } | undefined;
  readonly member: MemberSettings;
}

/** A message to the thread. After `expect-role` it ends unless it serves soon. */
export type ToDeputy =
  | { readonly type: "open"; readonly rid: bigint; readonly settings: DeputySettings }
  | { readonly type: "expect-role" | "close" };

/** An error in a message. A bug stays an `Error`, to keep its stack. */
export type PackedError = PlainError | Error;

/** A message of the thread. After `refused` it takes another `open`. */
export type FromDeputy =
  | { readonly type: "loaded" | "joined" | "shortage" }
  | { readonly type: "refused"; readonly error: PackedError }
  | {
      readonly type: "log";
      readonly level: "info" | "warn" | "error";
      readonly facts: object;
      readonly error: PackedError | undefined;
      readonly message: string;
    };

/** An error in a form that survives a message. */
export function packError(error: unknown): PackedError {
  if (error instanceof HoldfastError) return toPlain(error);
  // Its cause may be anything.
  const plain = new Error(messageOf(error));
  if (isError(error) && error.stack !== undefined) plain.stack = error.stack;
  return plain;
}

/** The error that {@link packError} was given, without its cause. */
export function unpackError(packed: PackedError): Error {
  return isError(packed) ? packed : fromPlain(packed);
}
