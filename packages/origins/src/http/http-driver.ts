/*
 * An origin over HTTP (RFC 9110).
 *
 * No byte of an answer is yielded before the answer has proved its version: by a strong validator and its size, or else by the digest
 * of its whole body.
 */
import { defer, integerIn, MIB, type Origin, type OriginObject } from "@holdfast/environment/internal";
import {
  type Call,
  contentOf,
  DEFAULT_SILENCE_MS,
  discard,
  isPartial,
  isUnplaced,
  partOf,
  type Span,
} from "../body.ts";
import { Failures } from "../failures.ts";
import { fileChunks } from "../file-chunks.ts";
import { codingOf, freshness, mediaType, reuseOf, statedDigest, timeOf } from "../header-fields.ts";
import { hubFileHeaders, isHubTree, pathAndQuery, withPlainRevision } from "../hub.ts";
import { checkName, urlPath } from "../names.ts";
import { pause } from "../pause.ts";
import type { HttpOriginOptions } from "../origin-options.ts";
import { Authorization } from "./authorization.ts";
import { doubtfulCoding } from "./codings.ts";
import { type Answer, type Connections, type Fields, openConnections } from "./connections.ts";
import { decoded } from "./decoding.ts";
import { joinedPages } from "./joined-pages.ts";
import { acceptedTypes, digestInPath } from "./registry.ts";
import { type Copy, Spool } from "./spool.ts";
import {
  DATE_STEP_MS,
  formatVersion,
  parseVersion,
  unchangedMs,
  validatorOf,
  type Version,
  versionOf,
} from "./versions.ts";

const DEFAULT_SPOOL_BYTES = 8192 * MIB;

/** Above this size a request for one byte tests ranges, since `Accept-Ranges` may be missing or untrue and a mistake is expensive. */
const UNTESTED_BYTES_MAX = MIB;

/** A GET would fare no better than a HEAD that was answered so. */
const FINAL_FOR_HEAD: ReadonlySet<number> = new Set([401, 404, 410, 429, 502, 503, 504]);

interface HttpCall extends Call {
  readonly url: URL;
  /** True if the object is all pages of an answer. */
  readonly isPaged: boolean;
}

/** Opens the driver for a URL whose path ends with a slash. */
export async function openHttpDriver(base: URL, options: HttpOriginOptions): Promise<Origin> {
  return new HttpDriver(await openConnections(base, options), base, options);
}

class HttpDriver implements Origin {
  readonly #base: URL;
  readonly #connections: Connections;
  readonly #authorization: Authorization;
  readonly #spool: Spool;
  readonly #silenceMs: number;
  /** False once the server has refused HEAD, or has answered a GET without the validator or in another coding. */
  #usesHead = true;
  /** False once the server has shown that it states the time of the request as the time of the last change. */
  #waitsForDates = true;

  constructor(connections: Connections, base: URL, options: HttpOriginOptions) {
    this.#base = base;
    this.#connections = connections;
    this.#authorization = new Authorization(connections, base, options);
    this.#spool = new Spool(options.spoolBytes ?? DEFAULT_SPOOL_BYTES);
    this.#silenceMs = options.silenceMs ?? DEFAULT_SILENCE_MS;
  }

  async describe(name: string, signal: AbortSignal, onProgress?: () => void): Promise<OriginObject> {
    const call = this.#call(name, signal);
    if (call.isPaged) return await this.#describeByCopy(await this.#send("GET", call), call, onProgress);
    const head = this.#usesHead ? await this.#head(call) : undefined;
    const stated = head && statedObject(head, call);
    // Some servers state the length of the empty answer to HEAD.
    if (stated !== undefined && stated.size > 0 && stated.size <= UNTESTED_BYTES_MAX) return stated;

    const probe = await this.#sendSettled("GET", call, { range: "bytes=0-0" });
    const probed = await this.#describeByProbe(probe, call, onProgress);
    const object =
      probed === undefined || (probed.size === 1 && mayBeFirstByte(probe, head))
        ? await this.#describeByGet(await this.#send("GET", call), call, onProgress)
        : probed;
    return {
      ...object,
      sha256: object.sha256 ?? (stated?.version === object.version ? stated.sha256 : undefined),
    };
  }

  async *read(
    name: string,
    text: string,
    start: number,
    end: number,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    const call = this.#call(name, signal);
    const version = parseVersion(text);
    if (version === undefined) throw call.failures.changed();
    const { size, kind, value } = version;
    integerIn(start, size)("end", end);
    if (kind === "content") return yield* this.#readCopy(version, { start, end }, call);

    // Not If-Match: a server that redirects would compare it with a tag of its own.
    const condition = kind === "etag" && value.startsWith('"') ? { "if-range": value } : {};
    let trustsRanges = true;
    for (let offset = start; offset < end;) {
      const isWhole = !trustsRanges || (offset === 0 && end === size);
      const answer = await this.#send(
        "GET",
        call,
        isWhole ? {} : { range: `bytes=${offset}-${end - 1}`, ...condition },
      );
      using _ = defer(() => discard(answer.body));
      checkStatus(answer, call);
      const found = validatorOf(kind, call.url, answer.body.headers);
      const isCodedApart =
        codingOf(answer.body.headers) !== undefined && contentOf(answer.body, call).size !== size;
      if (found === undefined || isCodedApart) this.#usesHead = false;
      if (found !== value) throw call.failures.changed();
      if (!isWhole && isUnplaced(answer.body, size)) trustsRanges = false;
      else offset = yield* partOf(answer.body, { start: offset, end, size }, call);
    }
  }

  async close(): Promise<void> {
    this.#connections.close();
    await this.#spool.close();
  }

  /** Undefined if the server does not answer HEAD for this object. */
  async #head(call: HttpCall): Promise<Answer | undefined> {
    const answer = await this.#sendSettled("HEAD", call);
    discard(answer.body);
    if (FINAL_FOR_HEAD.has(answer.status)) checkStatus(answer, call);
    if (answer.status === 405 || answer.status === 501) this.#usesHead = false;
    return answer.status === 200 ? answer : undefined;
  }

  /** Undefined if the answer to a request for the first byte does not tell enough. */
  async #describeByProbe(
    answer: Answer,
    call: HttpCall,
    onProgress?: () => void,
  ): Promise<OriginObject | undefined> {
    using _ = defer(() => discard(answer.body));
    // An empty object has no byte 0.
    if (answer.status === 416) return undefined;
    checkStatus(answer, call);
    if (isPartial(answer.body) && statedObject(answer, call) === undefined) return undefined;
    return await this.#describeByGet(answer, call, onProgress);
  }

  async #describeByGet(answer: Answer, call: HttpCall, onProgress?: () => void): Promise<OriginObject> {
    using _ = defer(() => discard(answer.body));
    checkStatus(answer, call);
    const object = statedObject(answer, call);
    if (object === undefined) return await this.#describeByCopy(answer, call, onProgress);
    return { ...object, hasRanges: isPartial(answer.body) };
  }

  async #describeByCopy(answer: Answer, call: HttpCall, onProgress?: () => void): Promise<OriginObject> {
    const copying = this.#copy(answer, call);
    let step = await copying.next();
    for (; step.done !== true; step = await copying.next()) onProgress?.();
    const { size, sha256 } = step.value;
    await this.#spool.keep(step.value);
    const details = detailsOf(answer, call);
    if ((details.sha256 ?? sha256) !== sha256)
      throw call.failures.invalid(`its SHA-256 digest is ${sha256}, but the server states ${details.sha256}`);
    return {
      ...details,
      size,
      sha256,
      version: formatVersion({ size, kind: "content", value: sha256 }),
      hasRanges: false,
    };
  }

  async *#readCopy({ value }: Version, wanted: Span, call: HttpCall): AsyncIterable<Uint8Array> {
    const copy = this.#spool.take(value) ?? (yield* this.#copy(await this.#send("GET", call), call));
    try {
      if (copy.sha256 !== value) throw call.failures.changed();
      yield* fileChunks(copy.file, wanted, call.failures);
    } finally {
      await this.#spool.keep(copy);
    }
  }

  async *#copy(answer: Answer, call: HttpCall): AsyncGenerator<Uint8Array, Copy> {
    using _ = defer(() => discard(answer.body));
    checkStatus(answer, call);
    const { start, end, size } = contentOf(answer.body, call);
    if (answer.status === 206 || (isPartial(answer.body) && end - start !== size))
      throw call.failures.invalid("the server sent a part when asked for the whole");
    this.#spool.checkSize(size ?? 0, call);
    const chunks = call.isPaged
      ? joinedPages(answer.body, (query) => this.#page(query, call), call)
      : decoded(answer.body, call);
    return yield* this.#spool.write(chunks, call);
  }

  async #page(query: string, call: HttpCall): Promise<Answer["body"]> {
    const { status, body } = await this.#send("GET", { ...call, url: this.#url(call.url.pathname, query) });
    if (status === 200) return body;
    discard(body);
    throw call.failures.ofStatus(status, body.headers);
  }

  #url(path: string, query: string): URL {
    const { origin, search } = this.#base;
    return new URL(origin + path + search + (query === "" ? "" : (search === "" ? "?" : "&") + query));
  }

  /** Asks again a second later if only the youth of its date keeps an answer from having a validator. */
  async #sendSettled(method: "GET" | "HEAD", call: HttpCall, headers?: Fields): Promise<Answer> {
    const first = await this.#send(method, call, headers);
    if (!this.#waitsForDates || !hasYoungDate(first, call)) return first;
    discard(first.body);
    await pause(DATE_STEP_MS, call.signal);
    const second = await this.#send(method, call, headers);
    if (hasYoungDate(second, call)) this.#waitsForDates = false;
    return second;
  }

  #send(method: "GET" | "HEAD", call: HttpCall, headers?: Fields): Promise<Answer> {
    const { url } = call;
    return this.#authorization.send(
      { method, url, headers: { accept: acceptedTypes(url.pathname), ...headers } },
      call,
    );
  }

  #call(name: string, signal: AbortSignal): HttpCall {
    const origin = this.#base.origin + this.#base.pathname;
    const failures = new Failures({ origin, name });
    const [path, query] = pathAndQuery(name);
    checkName(path, failures);
    const url = this.#url(this.#base.pathname + withPlainRevision(urlPath(path)), query);
    return { signal, failures, url, isPaged: isHubTree(name), silenceMs: this.#silenceMs };
  }
}

function checkStatus({ status, body }: Answer, { failures }: Call): void {
  if (status !== 200 && status !== 203 && status !== 206) throw failures.ofStatus(status, body.headers);
}

/** A server may send just the byte that was asked for, without saying so. One that never knows a length has no ranges. */
function mayBeFirstByte(probe: Answer, head: Answer | undefined): boolean {
  const knowsLengths =
    head === undefined || [head, probe].some(({ body }) => "content-length" in body.headers);
  return knowsLengths && !isPartial(probe.body);
}

function hasYoungDate({ status, body: { headers } }: Answer, { url }: HttpCall): boolean {
  const isSized =
    status < 300 && headers["content-length"] !== undefined && doubtfulCoding(url, headers) === undefined;
  return isSized && Math.abs(unchangedMs(headers)) < DATE_STEP_MS && versionOf(0, url, headers) === undefined;
}

/** The object, if the headers state its size and a strong validator. */
function statedObject(answer: Answer, call: HttpCall): OriginObject | undefined {
  const { headers } = answer.body;
  const { size } = contentOf(answer.body, call);
  const version = size === undefined ? undefined : versionOf(size, call.url, headers);
  if (version === undefined) return undefined;
  const hasRanges = headers["accept-ranges"] === "bytes";
  return { ...detailsOf(answer, call), size: version.size, version: formatVersion(version), hasRanges };
}

function detailsOf({ body: { headers }, redirects }: Answer, { url }: HttpCall): Partial<OriginObject> {
  // A name that redirects to an immutable file may point elsewhere tomorrow.
  const lives = [...redirects, headers].map(freshness);
  return {
    sha256:
      digestInPath(url.pathname) ??
      (doubtfulCoding(url, headers) === undefined ? statedDigest(headers) : undefined),
    contentType: mediaType(headers["content-type"]),
    headers: hubFileHeaders([...redirects, headers]),
    modifiedMs: timeOf(headers["last-modified"]),
    freshMs: lives.every((ms) => ms !== undefined) ? Math.min(...lives) : lives.find((ms) => ms === 0),
    // A redirect that must not be kept is asked for each time. The bytes behind it have their own rule.
    reuse:
      reuseOf(headers) ?? (redirects.some((fields) => reuseOf(fields) !== undefined) ? "fresh" : undefined),
  };
}
