/* Each limit of serving, caches and origins, passed ten times over under a heap of 256 MiB. The product must work afterwards. */
import { connect, type Socket } from "node:net";
import type { Origin } from "@holdfast/environment";
import type { ObjectHandlerOptions } from "@holdfast/http";
import type { ObjectStoreOptions } from "@holdfast/object-store";
import { startModule } from "@holdfast/processes";
import { type Behaviour, generatedContent, startTestOrigin, type TestOrigin } from "@holdfast/test-origin";
import type { httpOrigin, Volume } from "@holdfast/volume-node";
import { HOLDFAST, MemberProcess, useWorkplace } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

const workplace = useWorkplace();
const SMALL_HEAP = "--max-old-space-size=256";
const HELD_TIMERS = `--import=${new URL("held-idle-timers.mjs", import.meta.url).href}`;
const MIB = 1024 * 1024;

/** How the origin answers, by the first part of a name. */
const BEHAVIOURS: Readonly<Record<string, Behaviour>> = {
  silent: { hangs: true },
  stalling: { hangsAfterBytes: 1 },
  digested: { headers: { "repr-digest": `sha-256=:${Buffer.alloc(32).toString("base64")}:` } },
  bare: { headers: { "content-length": undefined, etag: undefined, "last-modified": undefined } },
};

let origin: TestOrigin;
let served: string;

beforeAll(async () => {
  origin = await startTestOrigin({
    stalling: "abc",
    digested: generatedContent(10 * MIB),
    bare: generatedContent(10 * MIB),
    large: generatedContent(32 * MIB),
  });
  origin.behave = ({ name }) => BEHAVIOURS[name.split("/", 1).join("")];
  for (const name of ["a", ...many(2560, (number) => `names/${number}`)]) origin.put(name, "a");
  served = await workplace.volume("served");
  await workplace.succeed(["object", "put", served, "files", "a"], { input: "a".repeat(2000) });
  await workplace.succeed(["cache", "create", served, "cache", "--origin", origin.url]);
});
afterAll(() => origin.close());

function many<T>(count: number, make: (number: number) => T): T[] {
  return Array.from({ length: count }, (_, number) => make(number));
}

function get(path: string, header: string = "Accept: */*"): string {
  return `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${header}\r\n\r\n`;
}

/** A request that waits for the origin. */
function waiting(number: number, header?: string): string {
  return get(`/cache/silent/${number}`, header);
}

/** A connection to the server. */
interface Call {
  readonly socket: Socket;
  /** The first bytes of the response; empty if the server closes the connection instead. */
  readonly response: Promise<string>;
  readonly closed: Promise<void>;
}

/** `holdfast serve`, and its clients. */
class Site {
  readonly server: MemberProcess;
  readonly #sockets: Set<Socket> = new Set();
  #port = 0;
  #dialledCount = 0;

  constructor(flags: string) {
    const words = `files cache --http 0 --json ${flags}`.trim().split(" ");
    const env = { NODE_OPTIONS: `${SMALL_HEAP} ${HELD_TIMERS}` };
    this.server = new MemberProcess(workplace.spawn(["serve", served, ...words], { env }));
    onTestFinished(() => this.hangUp());
  }

  async start(): Promise<void> {
    this.#port = Number(new URL(Reflect.get(await this.server.started, "url")).port);
  }

  async dial(request: string): Promise<Call> {
    // One address has too few ports.
    const localAddress = `127.0.0.${2 + (this.#dialledCount++ % 64)}`;
    const socket = connect({ host: "127.0.0.1", port: this.#port, localAddress, allowHalfOpen: true });
    const [response, closed] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()];
    this.#sockets.add(socket);
    socket.once("data", (data) => response.resolve(String(data)));
    socket.once("end", () => socket.resetAndDestroy());
    socket.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "ECONNRESET" && error.code !== "EPIPE") response.reject(error);
    });
    socket.once("close", () => {
      this.#sockets.delete(socket);
      response.resolve("");
      closed.resolve();
    });
    if (request !== "") socket.write(request);
    await Promise.race([new Promise((resolve) => socket.once("connect", resolve)), response.promise]);
    return { socket, response: response.promise, closed: closed.promise };
  }

  async ask(request: string): Promise<string> {
    return (await this.dial(request)).response;
  }

  /** Dials in waves that fit the server's backlog. It accepts in order, so the answer to a wave's last call shows that it has them all. */
  async crowd(wavesCount: number, request: (number: number) => string): Promise<Call[]> {
    const calls: Call[] = [];
    for (let wave = 0; wave < wavesCount; wave += 1) {
      calls.push(...(await Promise.all(many(1023, (number) => this.dial(request(calls.length + number))))));
      expect(await this.ask(get("/files/a"))).toMatch(/^HTTP/);
    }
    return calls;
  }

  /** A reset leaves no port in TIME_WAIT. */
  hangUp(): void {
    for (const socket of this.#sockets) if (!socket.destroyed) socket.resetAndDestroy();
  }
}

function firstResponse(calls: readonly Call[]): Promise<string> {
  return Promise.race(calls.map(({ response }) => response));
}

const COOKIE = `Cookie: ${"x".repeat(16_000)}`;
const HEAP = /^HTTP\/1.1 503 .*Retry-After: 1.* at most \d+ bytes of this server's JavaScript heap/s;

type ServingRow = readonly [
  limit: string,
  outcome: RegExp,
  flags: string,
  act: (site: Site) => Promise<string>,
];

// oxfmt-ignore
const SERVING: readonly ServingRow[] = [
  ["requests", /^HTTP\/1.1 503 .*Retry-After: 1.* at most 1024 requests/s, "--log-level error", async (site) => firstResponse(await site.crowd(10, waiting))],
  ["connections, whose waiting requests do not exhaust the heap", /"connectionsMax":16384.* has reached its limit/, "--requests 16000 --timeout 86400", async (site) => {
    expect(await firstResponse(await site.crowd(16, (number) => waiting(number, COOKIE)))).toMatch(HEAP);
    for (let wave = 16; wave < 160; wave += 1) expect(new Set(await Promise.all(many(1024, () => site.ask(""))))).toEqual(new Set([""]));
    return site.server.logged("http.accept-failed");
  }],
  ["refusals behind waiting requests do not exhaust the heap", /^$/, "--log-level error", async (site) => {
    const calls = await site.crowd(1, waiting);
    for (const { socket } of calls) socket.write(get("/files/a").repeat(200));
    await expect.poll(() => calls.filter(({ socket }) => !socket.destroyed).length).toBeLessThan(100);
    return firstResponse(calls);
  }],
  ["the wait for the store", /^HTTP\/1.1 504 .* delivered nothing for 1 s/s, "--timeout 1", (site) => site.ask(waiting(0))],
  ["idle connections", /Keep-Alive: timeout=65\r/, "", async (site) => {
    const [silent, kept] = [await site.dial(""), await site.dial(get("/files/a"))];
    await kept.response;
    site.server.child.kill("SIGUSR2");
    await Promise.all([silent.closed, kept.closed]);
    return kept.response;
  }],
  ["an object's name", /^HTTP\/1.1 400 .* 1 to 1024 bytes/s, "", (site) => site.ask(get(`/cache/${"x".repeat(10_240)}`))],
  ["ranges", /^HTTP\/1.1 200 .*Content-Length: 2000\r/s, "", (site) => site.ask(get("/files/a", `Range: bytes=${many(640, (at) => `${2 * at}-${2 * at}`).join(",")}`))],
];

// Other systems have one address on loopback, and too few ports.
test.runIf(process.platform === "linux").for(SERVING)("serve: %s", async ([_limit, outcome, flags, act]) => {
  const site = new Site(flags);
  await site.start();

  expect(await act(site)).toMatch(outcome);

  site.hangUp();
  await expect.poll(() => site.ask(get("/files/a"))).toMatch(/^HTTP\/1.1 200 /);
  expect(await site.server.end("SIGTERM")).toMatchObject({ code: 0 });
});

type Store = Awaited<ReturnType<Volume["objects"]>>;

/** What `beyond-serving-limits.mjs` gives to a call. It gets the call as text, so a call uses only its argument. */
interface Stage {
  /** The origin of this file. */
  readonly originWith: (options?: Parameters<typeof httpOrigin>[1]) => Origin;
  readonly cacheOf: (origin: Origin, options?: ObjectStoreOptions) => Promise<Store>;
  /** Serves that cache. `failure` is the first one in the handler's log. */
  readonly serve: (
    options: ObjectHandlerOptions,
  ) => Promise<{ readonly url: string; readonly failure: Promise<string> }>;
  /** A bucket at the origin of this file. */
  readonly bucket: (name: string, options: { readonly silenceMs: number }) => Origin;
  /** Sets an entry in a new Keyv. Gives the result, and the error that Keyv has emitted. */
  readonly setInKeyv: (length: number, options?: { readonly limitBytes: number }) => Promise<string>;
  readonly signal: AbortSignal;
}

const SILENCE = /^ERR_HOLDFAST_ORIGIN_UNAVAILABLE: .* silent for 200 ms/;

// oxfmt-ignore
const PROGRAMS: readonly (readonly [limit: string, outcome: RegExp, call: (stage: Stage) => Promise<unknown>])[] = [
  ["spoolBytes", /^ERR_HOLDFAST_ORIGIN_INVALID: .* larger than spoolBytes \(1048576\)/, async ({ cacheOf, originWith }) => (await cacheOf(originWith({ spoolBytes: 1 << 20 }))).read("bare")],
  ["silenceMs before the header", SILENCE, ({ originWith, signal }) => originWith({ silenceMs: 200 }).describe("silent", signal)],
  ["silenceMs within the body", SILENCE, async ({ originWith, signal }) => { const origin = originWith({ silenceMs: 200 }); const { version } = await originWith().describe("stalling", signal); for await (const _ of origin.read("stalling", version, 0, 3, signal)); }],
  ["silenceMs of S3", SILENCE, ({ bucket, signal }) => bucket("silent", { silenceMs: 200 }).describe("a", signal)],
  ['an object with verify: "first"', /^ERR_HOLDFAST_OBJECT_STORE_FULL: .* limit is 1048576/, async ({ cacheOf, originWith }) => (await cacheOf(originWith(), { limitBytes: 1 << 20, verify: "first" })).open("digested")],
  ["a value of Keyv", /^false ERR_HOLDFAST_VALUE_TOO_LONG: .* 16777216 bytes, .* this part of the entry/, ({ setInKeyv }) => setInKeyv(160 << 20)],
  ["limitBytes of Keyv", /^false ERR_HOLDFAST_DATASET_FULL: .* limit of 1048576/, ({ setInKeyv }) => setInKeyv(10 << 20, { limitBytes: 1 << 20 })],
  ["waitMs", /^504 .* delivered nothing for 0.2 s/, async ({ cacheOf, originWith, serve }) => { await cacheOf(originWith()); const response = await fetch(`${(await serve({ waitMs: 200 })).url}silent`); return `${response.status} ${await response.text()}`; }],
  ["stallMs", /^the client has stopped reading for 0.2 s; terminated$/, async ({ cacheOf, originWith, serve }) => { await cacheOf(originWith()); const { url, failure } = await serve({ stallMs: 200 }); const response = await fetch(`${url}large`); return `${await failure}; ${await response.bytes().then(() => "whole", ({ message }: Error) => message)}`; }],
  // Eviction may lag behind the calls.
  ["the names of a cache", /^256$/, async ({ cacheOf, originWith }) => { const cache = await cacheOf(originWith(), { limitBytes: 1 << 20 }); for (let at = 0; at < 2560; at += 64) await Promise.all(Array.from({ length: 64 }, (_, name) => cache.stat(`names/${at + name}`))); let count; do count = (await cache.usage()).objectsCount; while (count > 256); return count; }],
  ["entries in a page of a listing", /^1000 .*after=/, async ({ cacheOf, originWith, serve }) => { const http = originWith(); await cacheOf({ describe: (...words) => http.describe(...words), read: (...words) => http.read(...words), async *list() { for (let name = 10_000; name < 20_000; name += 1) yield { type: "object", name: String(name), size: 1 }; } }); const { entries, next } = (await (await fetch(`${(await serve({ list: true })).url}?list=json&limit=10000`)).json()) as { entries: unknown[]; next: string }; return `${entries.length} ${next}`; }],
];

test.for(PROGRAMS)("program: %s", async ([limit, outcome, call]) => {
  const words = [
    HOLDFAST,
    await workplace.volume(limit),
    JSON.stringify(timeOptions()),
    origin.url,
    String(call),
  ];
  const child = startModule(new URL("beyond-serving-limits.mjs", import.meta.url), words, {
    flags: [SMALL_HEAP],
    stdio: "pipe",
  });
  onTestFinished(async () => void (await child.stop("SIGKILL")));

  expect({ printed: await child.printed(), ending: await child.ended }).toEqual({
    printed: expect.stringMatching(outcome),
    ending: 0,
  });
});
