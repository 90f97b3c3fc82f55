/*
 * Serves an endpoint of this host to the client of a session, with the right to read or to write. A client sees
 * everything below the endpoint's root. To restrict a client to one part, give it an endpoint of its own.
 */
import type { DatasetReceiver, DatasetSender, DatasetVersion } from "@holdfast/environment";
import { checkFields, copyBytes, objectWith, oneOf } from "@holdfast/environment/stable";
import { checkVersions } from "../check-versions.ts";
import { ReplicationError } from "../replication-error.ts";
import {
  checkPath,
  checkStep,
  decodeMessage,
  encodeFailure,
  encodeMessage,
  ENDPOINT_COMMAND,
  ENDPOINT_PROTOCOL,
  type EndpointCall,
  isRecord,
  unexpected,
} from "./endpoint-messages.ts";
import { collect, line } from "./json-lines.ts";
import { ServedChanges } from "./served-changes.ts";
import { answerVolumeCall, READING_METHODS } from "./volume-calls.ts";
import { answerUpkeepCall } from "./upkeep-calls.ts";

/** The endpoint that a client may use, and the client's rights. */
export interface EndpointAccess {
  readonly endpoint: DatasetSender & DatasetReceiver;
  /** With `read` the client may list, send, and hold snapshots for sending. With `write` it may do everything. */
  readonly rights: "read" | "write";
}

/** A request with a byte stream, as sessions give it. */
export interface EndpointStreamRequest {
  readonly rid: bigint;
  readonly command: number;
  readonly body: Uint8Array;
  readonly stream: AsyncIterable<Uint8Array>;
  readonly signal: AbortSignal;
}

/** The handlers that a session needs to serve an endpoint: those of `startServerSessions`. */
export interface EndpointService {
  readonly handle: (
    rid: bigint,
    command: number,
    body: Uint8Array,
    respond: (error: number, body: Uint8Array) => void,
  ) => void;
  readonly handleStream: (
    request: EndpointStreamRequest,
  ) => Promise<{ readonly body: Uint8Array; readonly stream?: AsyncIterable<Uint8Array> }>;
}

/** The errors of this many failed streams are remembered, for the call "reason". */
const REASONS_MAX = 256;

const reading: ReadonlySet<EndpointCall["call"]> = new Set([
  "hello",
  "traits",
  "datasets",
  "dataset",
  "omissions",
  "takeWarnings",
  "protect",
  "estimateBytes",
  "send",
  "settle",
  "forget",
  "bases",
  "storageId",
  "reason",
]);

/** Makes the handlers through which clients use an endpoint. */
export function serveEndpoint(access: EndpointAccess): EndpointService {
  checkFields<EndpointAccess>("access", access, {
    endpoint: objectWith("datasets", "dataset", "traits", "nameOf"),
    rights: oneOf("read", "write"),
  });
  const service = new Service(access);
  return {
    handle: (rid, command, body, respond) => {
      // The body is copied, because it is valid only during this call.
      service.answer(rid, command, copyBytes(body)).then(
        (answer) => respond(0, answer),
        (error: unknown) => respond(0, encodeFailure(error)),
      );
    },
    handleStream: (request) => service.exchange(request),
  };
}

class Service {
  readonly #endpoint: DatasetSender & DatasetReceiver;
  readonly #rights: EndpointAccess["rights"];
  readonly #reasons: Map<string, Uint8Array> = new Map();
  readonly #changes: ServedChanges;

  constructor({ endpoint, rights }: EndpointAccess) {
    this.#endpoint = endpoint;
    this.#rights = rights;
    this.#changes = new ServedChanges(endpoint);
  }

  /** Answers a call that came in one message. */
  async answer(rid: bigint, command: number, body: Uint8Array): Promise<Uint8Array> {
    return this.#answerTo(this.#callOf(command, body), rid, undefined);
  }

  /** Answers a call that has a byte stream, or needs one. */
  async exchange(
    request: EndpointStreamRequest,
  ): Promise<{ readonly body: Uint8Array; readonly stream?: AsyncIterable<Uint8Array> }> {
    const { rid, command, body, stream, signal } = request;
    try {
      // A call that is too long for a message comes as the stream.
      const call = this.#callOf(command, body.length > 0 ? copyBytes(body) : await collect(stream));
      if (call.call === "receive")
        await this.#changes.run(call, signal, (end) =>
          this.#endpoint.receive(call.path, call.step, stream, end),
        );
      else {
        const answer = await this.#streamFor(call, rid, signal);
        if (answer === undefined) return { body: await this.#answerTo(call, rid, signal) };
        return { body: encodeMessage({}), stream: answer };
      }
      return { body: encodeMessage({}) };
    } catch (error) {
      return { body: encodeFailure(error) };
    }
  }

  /** The stream that answers a call; undefined for a call with a short answer. */
  async #streamFor(
    call: EndpointCall,
    rid: bigint,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | undefined> {
    if (call.call === "datasets") return this.#listing(signal);
    if (call.call === "omissions" || call.call === "takeWarnings") {
      const list =
        call.call === "omissions"
          ? await this.#endpoint.omissions?.(signal)
          : (await this.#endpoint.takeWarnings?.(signal))?.map((warning) => ({ warning }));
      return piecesOf((list ?? []).map((entry) => line(encodeMessage(entry))));
    }
    if (call.call === "dataset") {
      const state = await this.#endpoint.dataset(call.path, signal);
      return piecesOf(state === undefined ? [] : [line(encodeMessage(state))]);
    }
    return call.call === "send"
      ? this.#sending(`${rid} ${call.exchange}`, this.#endpoint.send(call.path, call.step, signal))
      : undefined;
  }

  async #answerTo(call: EndpointCall, rid: bigint, signal: AbortSignal | undefined): Promise<Uint8Array> {
    return encodeMessage({ value: await this.#changes.run(call, signal, (end) => this.#do(call, rid, end)) });
  }

  /** Executes a call whose answer needs no stream. */
  async #do(call: EndpointCall, rid: bigint, signal?: AbortSignal): Promise<unknown> {
    const endpoint = this.#endpoint;
    switch (call.call) {
      case "hello":
        if (call.protocol !== ENDPOINT_PROTOCOL)
          throw new ReplicationError(
            "ERR_HOLDFAST_REPLICATION_PEER",
            `the other end speaks version ${ENDPOINT_PROTOCOL} of this protocol and this one version ${call.protocol}: install the same release on both`,
          );
        return {
          root: endpoint.nameOf(""),
          below: endpoint.nameOf("x"),
          isVolume: endpoint.volume !== undefined,
          hasOmissions: endpoint.omissions !== undefined,
          hasWarnings: endpoint.takeWarnings !== undefined,
          hasForget: endpoint.forget !== undefined,
          hasBases: endpoint.bases !== undefined,
          hasStorageId: endpoint.storageId !== undefined,
        };
      case "volume":
        return (
          answerUpkeepCall(endpoint.volume?.upkeep, call, signal) ??
          answerVolumeCall(endpoint.volume, call, signal)
        );
      case "traits":
        return endpoint.traits(signal);
      case "createSnapshots":
        return endpoint.createSnapshots(call.paths, call.name, signal);
      case "destroySnapshots":
        return endpoint.destroySnapshots(call.path, call.versions, signal);
      case "protect":
        return endpoint.protect(call.path, call.step, call.job, signal);
      case "estimateBytes":
        return endpoint.estimateBytes(call.path, call.step, signal);
      case "settle":
        return endpoint.settle(call.path, call.to, call.job, signal);
      case "forget":
        return endpoint.forget?.(call.path, call.job, signal);
      case "bases":
        return endpoint.bases?.(call.path, signal);
      case "storageId":
        return endpoint.storageId?.(signal);
      case "createPlaceholder":
        return endpoint.createPlaceholder(call.path, signal);
      case "discardPartial":
        return endpoint.discardPartial(call.path, signal);
      case "reason": {
        const reason = this.#reasons.get(`${rid} ${call.exchange}`);
        return reason === undefined ? undefined : decodeMessage(reason);
      }
      case "datasets":
      case "dataset":
      case "omissions":
      case "takeWarnings":
      case "send":
      case "receive":
        throw unexpected("the call", "one with a byte stream", call.call);
    }
  }

  #callOf(command: number, body: Uint8Array): EndpointCall {
    if (command !== ENDPOINT_COMMAND) throw unexpected("the command", String(ENDPOINT_COMMAND), command);
    const call = checkedCall(decodeMessage(body));
    const isReading = call.call === "volume" ? READING_METHODS.has(call.method) : reading.has(call.call);
    if (this.#rights === "read" && !isReading)
      throw new ReplicationError(
        "ERR_HOLDFAST_REPLICATION_FORBIDDEN",
        `this client may only read ${this.#endpoint.nameOf("")}, not change it`,
      );
    return call;
  }

  async *#listing(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      for await (const state of this.#endpoint.datasets(signal)) yield line(encodeMessage(state));
    } catch (error) {
      yield line(encodeFailure(error));
    }
  }

  async *#sending(exchange: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* bytes;
    } catch (error) {
      // A stream can only signal that it has failed. The error is kept, and the client asks for it.
      this.#reasons.set(exchange, encodeFailure(error));
      const [oldest] = this.#reasons.keys();
      if (this.#reasons.size > REASONS_MAX && oldest !== undefined) this.#reasons.delete(oldest);
      throw error;
    }
  }
}

async function* piecesOf(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}

/** Validates the arguments of a received call. */
function checkedCall(message: Readonly<Record<string, unknown>>): EndpointCall {
  const { call, path, paths, step, job, name, versions, to, exchange, protocol, method, values } = message;
  switch (call) {
    case "hello":
      return { call, protocol: numberOf("protocol", protocol) };
    case "traits":
    case "datasets":
    case "omissions":
    case "takeWarnings":
    case "storageId":
      return { call };
    case "bases":
      return { call, path: pathOf(path) };
    case "forget":
      return { call, path: pathOf(path), job: expectString("job", job) };
    case "volume":
      if (!isRecord(values)) throw unexpected("values", "an object", values);
      return { call, method: expectString("method", method), values };
    case "reason":
      return { call, exchange: numberOf("exchange", exchange) };
    case "dataset":
    case "createPlaceholder":
    case "discardPartial":
      return { call, path: pathOf(path) };
    case "createSnapshots": {
      if (!Array.isArray(paths)) throw unexpected("paths", "a list", paths);
      for (const each of paths) checkPath("paths", each);
      return { call, paths: paths as readonly string[], name: expectString("name", name) };
    }
    case "destroySnapshots":
      checkVersions("versions", versions);
      return { call, path: pathOf(path), versions };
    case "settle":
      checkVersions("to", to === undefined ? [] : [to]);
      return {
        call,
        path: pathOf(path),
        job: expectString("job", job),
        ...(to === undefined ? {} : { to: to as DatasetVersion }),
      };
    case "protect":
      checkStep("step", step);
      return { call, path: pathOf(path), step, job: expectString("job", job) };
    case "estimateBytes":
    case "receive":
      checkStep("step", step);
      return { call, path: pathOf(path), step };
    case "send":
      checkStep("step", step);
      return { call, path: pathOf(path), step, exchange: numberOf("exchange", exchange) };
    default:
      throw unexpected("call", "one that this release knows", call);
  }
}

function pathOf(value: unknown): string {
  checkPath("path", value);
  return value;
}

function expectString(name: string, value: unknown): string {
  if (typeof value !== "string") throw unexpected(name, "a string", value);
  return value;
}

function numberOf(name: string, value: unknown): number {
  if (typeof value !== "number" || !Number.isSafeInteger(value)) throw unexpected(name, "a number", value);
  return value;
}
