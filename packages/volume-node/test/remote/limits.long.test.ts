import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { SILENT_LOGGER } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import {
  Allowance,
  beginTransaction,
  CallQueue,
  CLIENT_BYTES_MAX,
  CLIENT_TIMING,
  confirmReads,
  FairScheduler,
  getValue,
  MEMBER_BYTES_MAX,
  OPEN_OBJECTS_MAX,
  QUEUED_CALLS_MAX,
  readStatus,
  REQUESTS_MAX,
  SessionOwners,
  SMALL_BYTES,
  TRANSACTIONS_MAX,
  TURN_COST,
  WATCHES_MAX,
  watchItems,
} from "@holdfast/remote";
import { expect, onTestFinished, test, vi } from "vitest";
import { SLOT_MS_MAX } from "../../src/access/dial-slots.ts";
import {
  all,
  clientOf,
  codeOf,
  EVERYTHING,
  linkTo,
  PATIENTLY,
  serve,
  volumeOfFile,
  wireTo,
} from "./stage.ts";

const { volume } = await volumeOfFile("remote-limits");
const GET = getValue.request.encode({
  source: { dataset: { name: "main", id: 1n }, snapshot: undefined },
  key: Uint8Array.of(1),
});

async function refusalsOf(count: number, call: () => Promise<unknown>): Promise<readonly string[]> {
  return (await Promise.all(Array.from({ length: count }, () => codeOf(call())))).filter(
    (code) => code !== "done",
  );
}

test("one client more than its key allows is refused, or goes to the next member", async () => {
  const [full, next] = [await serve(volume, [{ ...EVERYTHING, connections: 1 }]), await serve(volume)];
  await clientOf([full]);

  expect(await codeOf(clientOf([full]))).toBe("CLIENT_LIMIT");
  expect((await clientOf([full, next])).address).toBe(next.address);
});

test("a client that ignores the limits is refused, and its session goes on", async () => {
  const link = await linkTo(await serve(volume));
  const begin = beginTransaction.request.encode({});

  expect(await refusalsOf(REQUESTS_MAX + 1, () => link.send(getValue.command, GET).reply)).toEqual([
    "CLIENT_LIMIT",
  ]);
  expect(
    await refusalsOf(TRANSACTIONS_MAX + 1, () => link.send(beginTransaction.command, begin).reply),
  ).toEqual(["CLIENT_LIMIT"]);
  expect(await codeOf(link.send(getValue.command, new Uint8Array(CLIENT_BYTES_MAX + (2 << 20))).reply)).toBe(
    "CLIENT_LIMIT",
  );
  expect(await codeOf(link.send(getValue.command, GET).reply)).toBe("done");
});

test("watches are limited, hold no read back, and give their places back when they are closed", async () => {
  const main = await (await clientOf([await serve(volume)])).dataset();
  const watchers = Array.from({ length: WATCHES_MAX }, () => main.watch());
  const loops = Promise.all(watchers.map(all));
  await Promise.all(watchers.map(({ ready }) => ready));
  await main.get("k");

  const refusal = await codeOf(main.watch().ready);
  for (const watcher of watchers) watcher.close();
  await loops;
  await main.get("k");

  expect([refusal, await codeOf(main.watch().ready)]).toEqual(["CLIENT_LIMIT", "done"]);
});

test("open objects are limited, and whole reads wait for their turn", async () => {
  const store = await (await clientOf([await serve(volume)])).objects("files");
  await store.put("a", "");

  expect(await refusalsOf(OPEN_OBJECTS_MAX + 1, () => store.read("a"))).toEqual([]);
  expect(await refusalsOf(OPEN_OBJECTS_MAX + 1, () => store.open("a"))).toEqual(["CLIENT_LIMIT"]);
});

test("objects that are opened in a new session do not take the place of an older one", async () => {
  const [first, second] = [await serve(volume), await serve(volume)];
  const store = await (await clientOf([first, second])).objects("files");
  await store.put("old", "text");
  const old = await store.open("old");
  await first.close();

  const refusals = await refusalsOf(OPEN_OBJECTS_MAX, () => store.open("old"));

  expect([refusals, await old.read(0, new Uint8Array(4))]).toEqual([["CLIENT_LIMIT"], 4]);
  await old.close();
  expect([await codeOf(store.open("missing")), await codeOf(store.open("old"))]).toEqual([
    "OBJECT_UNKNOWN",
    "done",
  ]);
});

test("a full queue refuses new calls, and not the next step of a watch, a transaction or a listing", async () => {
  const link = await linkTo(await serve(volume));
  // It has no session, so all calls wait.
  const queue = new CallQueue(new SessionOwners(SILENT_LOGGER, nodeClock), nodeClock);
  const watch = { dataset: { name: "main", id: 1n }, prefix: new Uint8Array(0), from: undefined, waitMs: 0 };
  const waiting = Array.from({ length: QUEUED_CALLS_MAX }, () => queue.ask(readStatus, {}));

  const outcomes = [
    queue.ask(readStatus, {}),
    queue.ask(watchItems, watch),
    queue.ask(confirmReads, { handle: 1, marks: [] }, { link }),
    queue.ask(readStatus, {}, { isContinued: true }),
  ].map(codeOf);
  queue.fail(new SyntaxError("they have waited"));
  await Promise.allSettled(waiting);

  expect(await Promise.all(outcomes)).toEqual(["CLIENT_LIMIT", "SyntaxError", "SyntaxError", "SyntaxError"]);
});

test("calls that wait for the origin of a cache hold back no call on items", async () => {
  const origin = { describe: () => new Promise<never>(() => {}), async *read() {} };
  await volume.objects("stalled", { origin });
  const client = await clientOf([await serve(volume)]);
  const [main, cache] = [await client.dataset(), await client.objects("stalled")];
  const waits = Array.from({ length: REQUESTS_MAX - 1 }, (_, index) => codeOf(cache.stat(`a${index}`)));

  const put = codeOf(main.put("k", "v"));

  expect(await Promise.race([put, ...waits])).toBe("done");
});

test("when other clients have taken the member's memory, small calls still pass", () => {
  const allowance = new Allowance({ what: "requests", bytes: MEMBER_BYTES_MAX });

  allowance.take(SMALL_BYTES);

  expect(allowance.hasRoom).toBe(true);
  expect(() => allowance.take(1)).toThrow("requests of all clients");
});

test("a call waits for one turn of a client with a long queue", async () => {
  const turns = new FairScheduler(nodeClock);
  let begunCount = 0;
  turns.want({ beginNext: () => ((begunCount += 1) < 1000 ? 1 : 0) });

  const ahead = await new Promise((resolve) => {
    turns.want({
      beginNext() {
        resolve(begunCount);
        return 0;
      },
    });
  });

  expect(ahead).toBe(TURN_COST);
});

test("clients of one process that connect at once are not cut off as a flood", async () => {
  const warnings: { facts: object; atMs: number }[] = [];
  const warn = (facts: object): void => void warnings.push({ facts, atMs: performance.now() });
  const log = { ...SILENT_LOGGER, warn };
  const service = await volume.serveClients({ listen: "tls://127.0.0.1:0", clients: [EVERYTHING], log });
  onTestFinished(() => service.close());
  // Otherwise the first handshakes end before the last ones begin.
  const wire = await wireTo(service, 700);
  // On a slow machine turns run out, which the next test is about. Here they last as long as their dials.
  const startTimer = setTimeout;
  vi.stubGlobal("setTimeout", (action: () => void, ms?: number, ...rest: []) =>
    startTimer(action, ms === SLOT_MS_MAX ? 60_000 : ms, ...rest),
  );
  onTestFinished(() => void vi.unstubAllGlobals());
  const startMs = performance.now();
  await sleep(2);

  await Promise.all(Array.from({ length: 80 }, () => clientOf([wire], { connectTimeoutMs: Infinity })));

  // A client may give up a handshake that takes too long, and dial again.
  const isGivenUp = ({ facts, atMs }: (typeof warnings)[number]): boolean =>
    atMs - startMs >= CLIENT_TIMING.greetingTimeoutMs && !JSON.stringify(facts).includes("at a time");
  expect(warnings.filter((warning) => !isGivenUp(warning))).toEqual([]);
  await expect.poll(() => service.clientsCount, PATIENTLY).toBe(80);
});

test("a client that begins another session at its member is counted once", async () => {
  const service = await serve(volume);
  const wire = await wireTo(service);
  const counted = Promise.withResolvers<number>();
  await clientOf([wire, service], { onNewSession: () => counted.resolve(service.clientsCount) });

  wire.strand();

  expect(await counted.promise).toBe(1);
});

test("an introduction that comes late does not end the client's newer session", async () => {
  const service = await serve(volume);
  const newer = await linkTo(service, 2);

  expect(await codeOf(linkTo(service, 1))).toBe("CLIENT_UNREACHABLE");

  expect([await codeOf(newer.send(getValue.command, GET).reply), service.clientsCount]).toEqual(["done", 1]);
});

test("clients of one process dial 32 at a time, and a silent address holds up the next for half a second", async () => {
  const arrivalsMs: number[] = [];
  const arrived = Promise.withResolvers<void>();
  const silent = createServer((socket) => {
    socket.on("error", () => socket.destroy()).resume();
    if (arrivalsMs.push(performance.now()) === 33) arrived.resolve();
  });
  await once(silent.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void silent.close());
  const address = `tls://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const ending = new AbortController();
  const startMs = performance.now();
  // Timers count from the start of the loop's turn, which must not lie before `startMs`.
  await sleep(2);

  const dials = Array.from({ length: 33 }, () => codeOf(clientOf([{ address }], { signal: ending.signal })));
  await arrived.promise;
  ending.abort();

  expect(await Promise.all(dials)).not.toContain("done");
  expect((arrivalsMs[32] ?? 0) - startMs).toBeGreaterThanOrEqual(499);
});
