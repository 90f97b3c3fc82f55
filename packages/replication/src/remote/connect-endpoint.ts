/*
 * A side of another host, through a session with who serves it there: the same two interfaces as a side of this host.
 */
import {
  type DatasetOmission,
  type DatasetReceiver,
  type DatasetSender,
  type DatasetState,
  type DatasetVersion,
  type EndpointTraits,
  HoldfastError,
  type TransferStep,
  type VolumeCalls,
} from "@holdfast/environment";
import { checkLive, objectWith } from "@holdfast/environment/stable";
import {
  checkOmission,
  checkState,
  decodeAnswer,
  decodeMessage,
  encodeMessage,
  ENDPOINT_COMMAND,
  ENDPOINT_PROTOCOL,
  type EndpointCall,
  MESSAGE_BYTES_MAX,
  RemoteError,
  unexpected,
} from "./endpoint-messages.ts";
import { linesOf } from "./json-lines.ts";
import { type AskVolume, remoteCopying, remoteVolume } from "./volume-calls.ts";
import { remoteUpkeep } from "./upkeep-calls.ts";

/** The part of a session that an endpoint uses. A `ClientSession` of `@holdfast/net-reliable` implements it. */
export interface EndpointSession {
  request(command: number, body: Uint8Array, signal?: AbortSignal): Promise<Uint8Array>;
  requestStream(
    command: number,
    body: Uint8Array,
    options?: { readonly source?: AsyncIterable<Uint8Array>; readonly signal?: AbortSignal },
  ): Promise<{ readonly body: Uint8Array; readonly stream: AsyncIterableIterator<Uint8Array> }>;
  /** The endpoint is not needed any more. */
  close(): Promise<void> | void;
}

/**
 * Greets the serving side, and returns its endpoint. Closing it closes the session.
 *
 * @throws RemoteError with the error of the other end; whatever the session throws.
 */
export async function connectEndpoint(
  session: EndpointSession,
  signal?: AbortSignal,
): Promise<DatasetSender & DatasetReceiver> {
  objectWith("request", "requestStream", "close")("session", session);
  checkLive(signal, "the greeting");
  const body = encodeMessage({ call: "hello", protocol: ENDPOINT_PROTOCOL } satisfies EndpointCall);
  const names = decodeAnswer(await session.request(ENDPOINT_COMMAND, body, signal)) as Names;
  if (typeof names?.root !== "string" || typeof names.below !== "string")
    throw unexpected("the greeting", "one with the root's name", names);
  return new RemoteEndpoint(session, names);
}

/** Entries of a list of omissions or warnings: an end that lists them for ever must not fill the memory. */
const REMARKS_MAX = 100_000;

/** How the other end calls its root, and a dataset "x" below it. */
interface Names {
  readonly root: string;
  readonly below: string;
  readonly isVolume?: boolean;
  /** Calls that not each endpoint has. */
  readonly hasForget?: boolean;
  readonly hasBases?: boolean;
  readonly hasStorageId?: boolean;
  readonly hasOmissions?: boolean;
  readonly hasWarnings?: boolean;
}

class RemoteEndpoint implements DatasetSender, DatasetReceiver {
  readonly volume: VolumeCalls | undefined;
  readonly forget: DatasetSender["forget"];
  readonly bases: DatasetSender["bases"];
  readonly storageId: DatasetReceiver["storageId"];
  readonly #session: EndpointSession;
  readonly #names: Names;
  #exchange = 0;

  constructor(session: EndpointSession, names: Names) {
    this.#session = session;
    this.#names = names;
    this.forget = names.hasForget === true ? (...call) => this.#forget(...call) : undefined;
    this.bases = names.hasBases === true ? (...call) => this.#bases(...call) : undefined;
    this.storageId = names.hasStorageId === true ? (signal) => this.#storageId(signal) : undefined;
    const ask: AskVolume = (method, values, signal) => this.#ask({ call: "volume", method, values }, signal);
    this.volume =
      names.isVolume === true
        ? { ...remoteVolume(ask), copying: remoteCopying(ask), upkeep: remoteUpkeep(ask) }
        : undefined;
  }

  nameOf(path: string): string {
    return path === "" ? this.#names.root : this.#names.below.slice(0, -1) + path;
  }

  async traits(signal?: AbortSignal): Promise<EndpointTraits> {
    const traits = await this.#ask({ call: "traits" }, signal);
    const { remedies } = (traits ?? {}) as Partial<EndpointTraits>;
    if (typeof remedies !== "object") throw unexpected("the traits", "an object with remedies", traits);
    return traits as EndpointTraits;
  }

  async *datasets(signal?: AbortSignal): AsyncGenerator<DatasetState> {
    yield* this.#states({ call: "datasets" }, signal);
  }

  async dataset(path: string, signal?: AbortSignal): Promise<DatasetState | undefined> {
    for await (const state of this.#states({ call: "dataset", path }, signal)) return state;
    return undefined;
  }

  async omissions(signal?: AbortSignal): Promise<readonly DatasetOmission[]> {
    if (this.#names.hasOmissions !== true) return [];
    return (await this.#remarks({ call: "omissions" }, signal)).map((entry) => {
      checkOmission("the omission", entry);
      return entry;
    });
  }

  async takeWarnings(signal?: AbortSignal): Promise<readonly string[]> {
    if (this.#names.hasWarnings !== true) return [];
    return (await this.#remarks({ call: "takeWarnings" }, signal)).map(({ warning }) => {
      if (typeof warning !== "string") throw unexpected("the warning", "a string", warning);
      return warning;
    });
  }

  async createSnapshots(paths: readonly string[], name: string, signal?: AbortSignal): Promise<void> {
    await this.#ask({ call: "createSnapshots", paths, name }, signal);
  }

  async destroySnapshots(
    path: string,
    versions: readonly DatasetVersion[],
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#ask({ call: "destroySnapshots", path, versions }, signal);
  }

  async protect(path: string, step: TransferStep, job: string, signal?: AbortSignal): Promise<void> {
    await this.#ask({ call: "protect", path, step, job }, signal);
  }

  async estimateBytes(path: string, step: TransferStep, signal?: AbortSignal): Promise<number | undefined> {
    const bytes = await this.#ask({ call: "estimateBytes", path, step }, signal);
    if (bytes === undefined || typeof bytes === "number") return bytes;
    throw unexpected("the estimate", "a number", bytes);
  }

  async settle(
    path: string,
    to: DatasetVersion | undefined,
    job: string,
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#ask({ call: "settle", path, job, ...(to === undefined ? {} : { to }) }, signal);
  }

  async #forget(path: string, job: string, signal?: AbortSignal): Promise<void> {
    await this.#ask({ call: "forget", path, job }, signal);
  }

  async #bases(path: string, signal?: AbortSignal): Promise<readonly string[]> {
    const guids = await this.#ask({ call: "bases", path }, signal);
    if (Array.isArray(guids) && guids.every((guid) => typeof guid === "string")) return guids;
    throw unexpected("the bases", "a list of strings", guids);
  }

  async #storageId(signal: AbortSignal | undefined): Promise<string | undefined> {
    const id = await this.#ask({ call: "storageId" }, signal);
    if (id === undefined || typeof id === "string") return id;
    throw unexpected("the identity of the storage", "a string", id);
  }

  async createPlaceholder(path: string, signal?: AbortSignal): Promise<void> {
    await this.#ask({ call: "createPlaceholder", path }, signal);
  }

  async discardPartial(path: string, signal?: AbortSignal): Promise<void> {
    await this.#ask({ call: "discardPartial", path }, signal);
  }

  async *send(path: string, step: TransferStep, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
    this.#exchange += 1;
    const exchange = this.#exchange;
    const stream = await this.#open({ call: "send", path, step, exchange }, { signal });
    try {
      yield* stream;
    } catch (error) {
      throw (await this.#reasonOf(exchange, error, signal)) ?? error;
    }
  }

  async receive(
    path: string,
    step: TransferStep,
    bytes: AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
  ): Promise<void> {
    const stream = await this.#open({ call: "receive", path, step }, { source: bytes, signal });
    await stream.return?.();
  }

  async close(): Promise<void> {
    await this.#session.close();
  }

  /** A call with a short answer. */
  async #ask(call: EndpointCall, signal: AbortSignal | undefined): Promise<unknown> {
    const body = encodeMessage(call);
    if (body.length <= MESSAGE_BYTES_MAX)
      return decodeAnswer(await this.#session.request(ENDPOINT_COMMAND, body, signal));
    const options = { source: onePiece(body), ...(signal && { signal }) };
    const { body: answer, stream } = await this.#session.requestStream(
      ENDPOINT_COMMAND,
      new Uint8Array(),
      options,
    );
    await stream.return?.();
    return decodeAnswer(answer);
  }

  /** A call that has a byte stream with it, or in its answer. */
  async #open(
    call: EndpointCall,
    options: {
      readonly source?: AsyncIterable<Uint8Array>;
      readonly signal: AbortSignal | undefined;
    },
  ): Promise<AsyncIterableIterator<Uint8Array>> {
    const { source, signal } = options;
    const { body, stream } = await this.#session.requestStream(ENDPOINT_COMMAND, encodeMessage(call), {
      ...(source === undefined ? {} : { source }),
      ...(signal === undefined ? {} : { signal }),
    });
    try {
      decodeAnswer(body);
      return stream;
    } catch (error) {
      await stream.return?.();
      throw error;
    }
  }

  async *#states(call: EndpointCall, signal: AbortSignal | undefined): AsyncGenerator<DatasetState> {
    for await (const text of linesOf(await this.#open(call, { signal }))) {
      const state: unknown = decodeMessage(text);
      if (typeof state === "object" && state !== null && "error" in state) decodeAnswer(text);
      checkState("the dataset", state);
      yield state;
    }
  }

  async #remarks(
    call: EndpointCall,
    signal: AbortSignal | undefined,
  ): Promise<readonly Readonly<Record<string, unknown>>[]> {
    const entries = [];
    for await (const text of linesOf(await this.#open(call, { signal })))
      if (entries.push(decodeMessage(text)) > REMARKS_MAX)
        throw unexpected("the length of the list", `at most ${REMARKS_MAX}`, entries.length);
    return entries;
  }

  /** The other end's own words for why its stream ended; undefined if it has none, or can't be asked. */
  async #reasonOf(exchange: number, error: unknown, signal?: AbortSignal): Promise<unknown> {
    if (!(error instanceof HoldfastError) || error.code !== "ERR_HOLDFAST_STREAM_FAILED") return undefined;
    try {
      const reason = await this.#ask({ call: "reason", exchange }, signal).catch(() => undefined);
      if (typeof reason === "object" && reason !== null) decodeAnswer(encodeMessage(reason));
    } catch (told) {
      if (told instanceof RemoteError) return told;
    }
    return undefined;
  }
}

async function* onePiece(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
