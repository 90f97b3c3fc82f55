/*
 * The messages between the client and the server of a remote endpoint: one JSON text for each call, and one for each
 * answer. Lists of datasets are sent as a byte stream with one line for each, and the data of datasets as byte streams
 * too. So no large content has to fit into one message.
 */
import {
  type DatasetOmission,
  type DatasetSettings,
  type DatasetState,
  type DatasetVersion,
  type ErrorCategory,
  type Facts,
  HoldfastError,
  type TransferStep,
  utf8,
  type WantedObject,
} from "@holdfast/environment";
import { described, fromPlain, type PlainError, toPlain } from "@holdfast/environment/stable";
import { checkPartial, checkVersions } from "../check-versions.ts";
import { ReplicationError } from "../replication-error.ts";
import { isPassing } from "../run/retries.ts";

/** The version of the protocol. It rises when a call or an answer changes incompatibly. */
export const ENDPOINT_PROTOCOL: number = 1;

/** The session command that carries all calls of this protocol. */
export const ENDPOINT_COMMAND: number = 0x5201;

/** Longest call that goes in one message; longer ones go as a byte stream. */
export const MESSAGE_BYTES_MAX: number = 256 * 1024;

/** The limit for any call. One with 20,000 snapshots takes about 3 MiB. */
export const CALL_BYTES_MAX: number = 64 * 1024 * 1024;

/** The most objects in one call. A volume asks its server about all of them at once. */
const OBJECTS_MAX = 1024;

/** A call of one side, with its arguments. */
export type EndpointCall =
  | { readonly call: "hello"; readonly protocol: number }
  | { readonly call: "traits" }
  | { readonly call: "datasets" }
  /** "omissions" and "takeWarnings" are sent only to a server whose greeting offers them. */
  | { readonly call: "omissions" }
  | { readonly call: "takeWarnings" }
  | { readonly call: "dataset"; readonly path: string }
  | { readonly call: "createSnapshots"; readonly paths: readonly string[]; readonly name: string }
  | { readonly call: "destroySnapshots"; readonly path: string; readonly versions: readonly DatasetVersion[] }
  | { readonly call: "protect"; readonly path: string; readonly step: TransferStep; readonly job: string }
  | { readonly call: "estimateBytes"; readonly path: string; readonly step: TransferStep }
  | { readonly call: "send"; readonly path: string; readonly step: TransferStep; readonly exchange: number }
  | { readonly call: "settle"; readonly path: string; readonly to?: DatasetVersion; readonly job: string }
  | { readonly call: "forget"; readonly path: string; readonly job: string }
  | { readonly call: "bases"; readonly path: string }
  | { readonly call: "storageId" }
  | { readonly call: "createPlaceholder"; readonly path: string }
  | { readonly call: "discardPartial"; readonly path: string }
  | { readonly call: "receive"; readonly path: string; readonly step: TransferStep }
  /** A call that only a volume has (volume-calls.ts). */
  | { readonly call: "volume"; readonly method: string; readonly values: Readonly<Record<string, unknown>> }
  /** Asks why the stream of an earlier `send` ended early. */
  | { readonly call: "reason"; readonly exchange: number };

/** An error at the other end, with its own code. */
export class RemoteError extends HoldfastError {
  static override readonly name: string = "RemoteError";

  constructor({ code, category, message, facts = {} }: RemoteFailure) {
    super(code, category, message, facts);
  }
}

interface RemoteFailure {
  readonly code: string;
  readonly category: ErrorCategory;
  readonly message: string;
  readonly facts?: Facts;
}

const categories: ReadonlySet<unknown> = new Set<ErrorCategory>([
  "corruption",
  "io",
  "protocol",
  "conflict",
  "usage",
  "retry",
  "fenced",
]);

/** Encodes a message as JSON, with bigints as strings. */
export function encodeMessage(value: object): Uint8Array {
  return utf8.encode(
    JSON.stringify(value, (_, part: unknown) => (typeof part === "bigint" ? String(part) : part)),
  );
}

/** Decodes a message, which must be a JSON object. */
export function decodeMessage(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(utf8.decode(bytes), revived);
  } catch (cause) {
    throw new ReplicationError(
      "ERR_HOLDFAST_REPLICATION_PEER",
      "the other end sent invalid JSON",
      {},
      { cause },
    );
  }
  if (!isRecord(value)) throw unexpected("the message", "an object", value);
  return value;
}

/**
 * Converts the `order` of a version back to a bigint. A user property named "order" stays text: its object has only
 * strings, which no version does.
 */
function revived(this: object, key: string, part: unknown): unknown {
  const isOrder = key === "order" && typeof part === "string" && /^\d{1,30}$/.test(part);
  return isOrder && !isTextList(Object.values(this)) ? BigInt(part) : part;
}

/** Encodes an error as an answer. The error's message is included, because a client that may make a call may know why it failed. */
export function encodeFailure(error: unknown): Uint8Array {
  const plain = toPlain(error);
  const category = isPassing(error) ? "retry" : "io";
  const unknown = plain.code === undefined && { code: "ERR_HOLDFAST_REPLICATION_PEER", category };
  return encodeMessage({ error: { ...plain, ...unknown } });
}

/** The value in an answer. @throws RemoteError if the answer is an error. */
export function decodeAnswer(bytes: Uint8Array): unknown {
  const { error, value } = decodeMessage(bytes);
  if (error === undefined) return value;
  if (!isRecord(error) || !isPlainError(error))
    throw unexpected("the error", "one with a code, a category and a message", error);
  throw fromPlain(
    { ...error, classes: [RemoteError.name, ...error.classes] },
    (details) => new RemoteError(details),
  );
}

function isPlainError(value: object): value is PlainError {
  const { code, category, message, classes, facts, fields }: Partial<Record<string, unknown>> = { ...value };
  const isFact = (fact: unknown): boolean =>
    isRecord(fact) && isTextList([fact["name"], fact["type"], fact["text"]]);
  return (
    isTextList([code, message]) &&
    categories.has(category) &&
    isTextList(classes) &&
    [facts, fields].every((list) => Array.isArray(list) && list.every(isFact))
  );
}

/** Checks that a received value is a {@link DatasetState}. */
export function checkState(name: string, value: unknown): asserts value is DatasetState {
  if (!isRecord(value)) throw unexpected(name, "an object", value);
  checkPath(`${name}.path`, value["path"]);
  if (typeof value["isPlaceholder"] !== "boolean")
    throw unexpected(`${name}.isPlaceholder`, "true or false", value["isPlaceholder"]);
  checkVersions(`${name}.versions`, value["versions"]);
  checkPartial(`${name}.partial`, value["partial"]);
  if (value["settings"] !== undefined) checkSettings(`${name}.settings`, value["settings"]);
}

/** Checks that a received value is a {@link DatasetSettings}. */
export function checkSettings(name: string, value: unknown): asserts value is DatasetSettings {
  const { isReadOnly, user } = isRecord(value) ? value : { isReadOnly: undefined, user: undefined };
  if (typeof isReadOnly !== "boolean" || !isRecord(user) || !isTextList(Object.values(user)))
    throw unexpected(name, "a flag and properties that are texts", value);
}

/** Checks that a received value is a {@link DatasetOmission}. */
export function checkOmission(name: string, value: unknown): asserts value is DatasetOmission {
  if (!isRecord(value)) throw unexpected(name, "an object", value);
  checkPath(`${name}.path`, value["path"]);
  if (typeof value["reason"] !== "string") throw unexpected(`${name}.reason`, "a string", value["reason"]);
}

/** Checks that a received value is a {@link TransferStep}. */
export function checkStep(name: string, value: unknown): asserts value is TransferStep {
  if (!isRecord(value)) throw unexpected(name, "an object", value);
  const { from, through, to, partial } = value;
  checkVersions(`${name}.from`, from === undefined ? [] : [from]);
  checkVersions(`${name}.through`, through);
  checkVersions(`${name}.to`, [to]);
  checkPartial(`${name}.partial`, partial);
  if (value["objects"] !== undefined) checkObjects(`${name}.objects`, value["objects"]);
  if (!isTextList(value["copiedLimits"] ?? []))
    throw unexpected(`${name}.copiedLimits`, "a list of stores", value["copiedLimits"]);
}

/** Checks that a received value is a list of objects. */
export function checkObjects(name: string, value: unknown): asserts value is readonly WantedObject[] {
  if (!Array.isArray(value) || value.length > OBJECTS_MAX)
    throw unexpected(name, `a list of at most ${OBJECTS_MAX} objects`, value);
  for (const object of value as readonly unknown[])
    if (!isWantedObject(object)) throw unexpected(name, "objects with store, name and version", object);
}

/**
 * Refuses a path that may lead out of the root. Every endpoint has rules of its own beyond that.
 */
export function checkPath(name: string, value: unknown): asserts value is string {
  if (typeof value !== "string") throw unexpected(name, "a string", value);
  const isInside =
    value === "" || value.split("/").every((part) => part !== "" && part !== "." && part !== "..");
  if (!isInside || value.includes("\0")) throw unexpected(name, "a path below the root", value);
}

/** The error for a message that no correct peer sends. */
export function unexpected(name: string, expected: string, value: unknown): ReplicationError {
  return new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_PEER",
    `${name} must be ${expected}, not ${described(value)}`,
  );
}

/** True for an object that is no list. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isTextList(value: unknown): boolean {
  return Array.isArray(value) && value.every((text) => typeof text === "string");
}

function isWantedObject(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { store, name, version, offset = 0, replaces = "" } = value;
  return isTextList([store, name, version, replaces]) && Number.isSafeInteger(offset) && Number(offset) >= 0;
}
