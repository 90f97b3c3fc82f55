/*
 * What happens to requests when their connection does not answer, ends, or speaks nonsense.
 */
import { createServer } from "node:net";
import { pattern, sameBytes } from "@holdfast/conformance";
import { expect, onTestFinished, test, vi } from "vitest";
import { openNbdDevice } from "../../src/index.ts";
import { IN_FLIGHT_COUNT_MAX } from "../../src/nbd/connection.ts";
import { REFUSING_CONNECTIONS_MAX } from "../../src/nbd/channel.ts";
import { PIECES_WAITING_MAX } from "../../src/nbd/nbd-device.ts";
import { COMMAND, ESHUTDOWN } from "../../src/nbd/protocol.ts";
import { obey, openScripted, socketPath } from "./scripted-device.ts";
import { SCRIPTED_EXPORT, type ScriptedRequest } from "./scripted-server.ts";

function numbersOf(requests: readonly ScriptedRequest[], command: number): readonly number[] {
  return requests.filter((request) => request.command === command).map(({ peer }) => peer.number);
}

/** Expects one request on the first connection, and none twice on another. On a busy machine later ones time out as well. */
function expectRetries(numbers: readonly number[]): void {
  expect(numbers.length).toBeGreaterThan(1);
  expect(numbers).toEqual([0, ...new Set(numbers.filter((number) => number > 0))]);
}

test("when the server ends a connection, reads are asked again; a write fails, since it may still be carried out", async () => {
  const { device, requests } = await openScripted((request) => {
    if (request.peer.number > 0) obey(request);
    else if (requests.length === 2) request.peer.socket.destroy();
  });
  const read = new Uint8Array(512);

  const [written] = await Promise.allSettled([
    device.write(512n, pattern(512, 1), { isDurable: true }),
    device.read(0n, read),
  ]);

  expect(written).toMatchObject({
    reason: {
      code: "ERR_HOLDFAST_DEVICE_WRITE",
      message: expect.stringContaining("may still be carried out at any later time") as unknown,
    },
  });
  expect(read.every((byte) => byte === 7)).toBe(true);
  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);
});

test("a write whose caller can live with a late first try is sent again, the same bytes to the same place", async () => {
  const { device, requests } = await openScripted((request) => {
    if (request.peer.number > 0) obey(request);
    else request.peer.socket.destroy();
  });
  const repeated = vi.fn<() => void>();

  await device.write(4096n, pattern(8192, 2), { isDurable: true, repeated });

  expect(repeated).toHaveBeenCalledTimes(1);
  expect(requests.map(({ offset, peer }) => [peer.number, offset])).toEqual([
    [0, 4096],
    [1, 4096],
  ]);
  expect(requests.every(({ payload }) => sameBytes(payload, pattern(8192, 2)))).toBe(true);
});

test("a read that is not answered in time is asked over a new connection", async () => {
  const { device, requests } = await openScripted(
    (request) => {
      if (request.peer.number > 0) obey(request);
    },
    { requestTimeoutMs: 40 },
  );
  const read = new Uint8Array(512);

  await device.read(0n, read);

  expect(read.every((byte) => byte === 7)).toBe(true);
  expectRetries(numbersOf(requests, COMMAND.read));
});

test("a write that is not answered in time is not repeated while the server may still carry out the first", async () => {
  let held: ScriptedRequest | undefined;
  const { device, requests } = await openScripted(
    (request) => {
      if (request.command === COMMAND.write && request.peer.number === 0) held = request;
      else obey(request);
    },
    { requestTimeoutMs: 40 },
  );
  const write = device.write(0n, pattern(512, 3), { isDurable: true });

  // Once reads come over the next connection, the first one was given up for them.
  await vi.waitFor(async () => {
    await device.read(0n, new Uint8Array(512));
    expect(Math.max(...numbersOf(requests, COMMAND.read))).toBeGreaterThan(0);
  });
  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);
  held?.peer.answer(held.cookie, 0);
  await write;

  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);
});

test("a write that may be repeated does not wait for a silent server", async () => {
  const { device, requests } = await openScripted(
    (request) => {
      if (request.peer.number > 0) obey(request);
    },
    { requestTimeoutMs: 40 },
  );
  const repeated = vi.fn<() => void>();

  await device.write(0n, pattern(512, 3), { isDurable: true, repeated });

  expect(repeated).toHaveBeenCalledTimes(requests.length - 1);
  expectRetries(numbersOf(requests, COMMAND.write));
});

test("a write that may be repeated outlasts a server that is away for longer than others wait", async () => {
  let isAway = true;
  const { device } = await openScripted(
    (request) => {
      if (isAway) request.peer.socket.destroy();
      else obey(request);
    },
    { giveUpMs: 100 },
  );
  const write = device.write(0n, pattern(512, 3), { isDurable: true, repeated() {} });

  await expect(device.write(512n, pattern(512, 3), { isDurable: true })).rejects.toThrow();
  await expect(device.read(0n, new Uint8Array(512))).rejects.toThrow("within 100 ms");
  isAway = false;

  await write;
});

test("such a write fails when the server ends that connection, and is not repeated", async () => {
  let held: ScriptedRequest | undefined;
  const { device, requests } = await openScripted(
    (request) => {
      if (request.command === COMMAND.write && request.peer.number === 0) held = request;
      else obey(request);
    },
    { requestTimeoutMs: 40 },
  );
  const write = device.write(0n, pattern(512, 4), { isDurable: true });
  await vi.waitFor(async () => {
    await device.read(0n, new Uint8Array(512));
    expect(Math.max(...numbersOf(requests, COMMAND.read))).toBeGreaterThan(0);
  });

  held?.peer.socket.end();

  await expect(write).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_WRITE" });
  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);
});

test("after nonsense from the server the connection is cut: reads are repeated, a write's fate is unknown", async () => {
  const { device, requests } = await openScripted((request) => {
    if (request.peer.number > 0) obey(request);
    else if (requests.length === 2) request.peer.socket.write("HTTP/1.1 400 Bad Request\r\n");
  });
  const write = device.write(0n, pattern(512, 5), { isDurable: true });
  const read = device.read(512n, new Uint8Array(512));

  await expect(write).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_WRITE",
    facts: { offsetBytes: 0n, lengthBytes: 512 },
    cause: { code: "ERR_HOLDFAST_NBD_PROTOCOL" },
  });
  await read;
});

test("what a server that shuts down refuses is asked of its successor", async () => {
  const { device, requests } = await openScripted((request) => {
    if (request.peer.number > 0) obey(request);
    else request.peer.answer(request.cookie, ESHUTDOWN);
  });

  await device.write(0n, pattern(512, 6), { isDurable: true });

  expect(numbersOf(requests, COMMAND.write)).toEqual([0, 1]);
});

test("a server that Ceph has blocklisted is no outage: the writer is told that it is fenced, until the server is replaced", async () => {
  let isBlocklisted = true;
  const { device, requests } = await openScripted((request) => {
    if (isBlocklisted) request.peer.answer(request.cookie, ESHUTDOWN);
    else obey(request);
  });

  await expect(device.write(0n, pattern(512, 6), { isDurable: true })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_FENCED",
    category: "fenced",
    message: expect.stringContaining("restart that NBD server") as unknown,
  });

  expect(numbersOf(requests, COMMAND.write)).toHaveLength(REFUSING_CONNECTIONS_MAX);
  isBlocklisted = false;
  await device.write(0n, pattern(512, 6), { isDurable: true });
});

test("a request that nobody answers fails at its limit; a later one succeeds when the server is back", async () => {
  let isSilent = true;
  const { device } = await openScripted(
    (request) => {
      if (!isSilent) obey(request);
    },
    { requestTimeoutMs: 30, giveUpMs: 120 },
  );

  await expect(device.read(0n, new Uint8Array(512))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_READ",
    message: expect.stringContaining("did not answer within 30 ms") as unknown,
  });
  await expect(device.write(0n, pattern(512, 7), { isDurable: true })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_WRITE",
  });
  isSilent = false;
  await vi.waitFor(() => device.read(0n, new Uint8Array(512)));
});

test("a server that comes back with another size is not used, and the error says so", async () => {
  const { device } = await openScripted(
    ({ peer }) => peer.socket.destroy(),
    { giveUpMs: 200 },
    (number) => (number === 0 ? SCRIPTED_EXPORT : { ...SCRIPTED_EXPORT, sizeBytes: 1n << 21n }),
  );

  // A read may reach its limit before the second handshake has ended.
  await vi.waitFor(() =>
    expect(device.read(0n, new Uint8Array(512))).rejects.toMatchObject({
      message: expect.stringContaining("it exports 2097152 bytes now, 1048576 before") as unknown,
    }),
  );
});

test("a server that ends, takes connections still and answers none, does not keep anybody from its successor", async () => {
  const { device, server } = await openScripted(
    (request) => {
      if (request.peer.number === 0) request.peer.socket.destroy();
      else obey(request);
    },
    { connectTimeoutMs: 60_000 },
    (number) => ({ ...SCRIPTED_EXPORT, isSilent: number === 1 || number === 2 }),
  );

  await device.read(0n, new Uint8Array(512));

  expect(server.peers.length).toBeGreaterThanOrEqual(4);
  await vi.waitFor(() => expect(server.peers.filter(({ socket }) => !socket.destroyed).length).toBe(1));
});

test("a volume can be opened while its server is being replaced: the old one answers nobody, its successor does", async () => {
  const { device, server } = await openScripted(obey, { connectTimeoutMs: 60_000 }, (number) => ({
    ...SCRIPTED_EXPORT,
    isSilent: number < 2,
  }));

  await device.read(0n, new Uint8Array(512));

  expect(server.peers.length).toBeGreaterThanOrEqual(3);
  await vi.waitFor(() => expect(server.peers.filter(({ socket }) => !socket.destroyed).length).toBe(1));
});

test("closing settles what nobody answers", async () => {
  const { device } = await openScripted(
    ({ peer }) => peer.socket.destroy(),
    { giveUpMs: 200 },
    (number) => (number === 0 ? SCRIPTED_EXPORT : { ...SCRIPTED_EXPORT, sizeBytes: 0n }),
  );

  const [write] = await Promise.allSettled([
    device.write(0n, pattern(512, 8), { isDurable: true }),
    device.close(),
  ]);

  expect(write).toMatchObject({ status: "rejected", reason: { code: "ERR_HOLDFAST_DEVICE_WRITE" } });
});

test("lost connections and their return are logged", async () => {
  const events: unknown[] = [];
  const note = (facts: object): void => void events.push("event" in facts ? facts.event : undefined);
  const { device } = await openScripted(
    (request) => {
      if (request.peer.number > 0) obey(request);
      else request.peer.socket.destroy();
    },
    { log: { debug: note, info: note, warn: note, error: note } },
  );

  await device.read(0n, new Uint8Array(512));

  expect(events).toEqual(["nbd.connection-lost", "nbd.reconnected"]);
});

test("opening can be given up", async () => {
  const path = socketPath();
  const silent = createServer().listen(path);
  onTestFinished(() => void silent.close());
  const ending = new AbortController();

  const opening = openNbdDevice(`nbd+unix:///?socket=${path}`, { signal: ending.signal });
  ending.abort(new Error("no longer wanted"));

  await expect(opening).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_OPEN",
    message: expect.stringContaining("no longer wanted") as unknown,
  });
});

test("a server that does not shake hands is left", async () => {
  const path = socketPath();
  const silent = createServer().listen(path);
  onTestFinished(() => void silent.close());

  await expect(openNbdDevice(`nbd+unix:///?socket=${path}`, { connectTimeoutMs: 40 })).rejects.toMatchObject({
    message: expect.stringContaining("did not finish the handshake in time") as unknown,
  });
});

test("no more than a connection's share is in flight; the rest waits in line, up to a limit", async () => {
  const { device, requests } = await openScripted(() => {}, { giveUpMs: 300 });
  const into = new Uint8Array(512);
  const count = PIECES_WAITING_MAX + IN_FLIGHT_COUNT_MAX;

  const results = await Promise.allSettled(Array.from({ length: count }, () => device.read(0n, into)));

  const refused = results.filter(
    (result) =>
      result.status === "rejected" && String(result.reason).includes("requests are already waiting"),
  );
  expect(requests.length).toBeLessThan(IN_FLIGHT_COUNT_MAX * 2);
  expect(refused).toHaveLength(count - PIECES_WAITING_MAX - (IN_FLIGHT_COUNT_MAX - 1));
});

test("a server that ends each connection at its first request is not asked without pause", async () => {
  const { device, requests } = await openScripted(({ peer }) => peer.socket.destroy(), { giveUpMs: 2000 });

  await expect(device.read(0n, new Uint8Array(512))).rejects.toMatchObject({
    message: expect.stringContaining("closed the connection") as unknown,
  });

  // 50 ms that double: 6 or 7 attempts, and never one right after the other.
  expect(requests.length).toBeLessThan(15);
});

test("a write at which the server ends each connection fails at its limit, though reads are answered", async () => {
  const { device } = await openScripted(
    (request) => {
      if (request.command !== COMMAND.read) return;
      obey(request);
      request.peer.socket.end();
    },
    { giveUpMs: 5000 },
  );
  const outcome: unknown[] = [];
  const written = device.write(0n, new Uint8Array(512), { isDurable: true });
  void written.catch((error: unknown) => outcome.push(error));

  while (outcome.length === 0) await device.read(4096n, new Uint8Array(512));

  expect(outcome).toMatchObject([{ code: "ERR_HOLDFAST_DEVICE_WRITE" }]);
});

test("a trim of a range that is no range is refused", async () => {
  const { device } = await openScripted(obey);

  await expect(device.trim(4096n, -512)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_RANGE" });
});

/** A guard whose calls the test ends. */
function manualGuard(): {
  readonly calls: PromiseWithResolvers<void>[];
  readonly guard: () => Promise<void>;
} {
  const calls: PromiseWithResolvers<void>[] = [];
  const guard = (): Promise<void> => {
    const call = Promise.withResolvers<void>();
    calls.push(call);
    return call.promise;
  };
  return { calls, guard };
}

function endFirstConnection(request: ScriptedRequest): void {
  if (request.peer.number > 0) obey(request);
  else request.peer.socket.destroy();
}

test("over a new connection no write is sent before its guard has passed, and reads go on (B9)", async () => {
  const { device, requests } = await openScripted(endFirstConnection);
  const { calls, guard } = manualGuard();
  const again = device.write(0n, pattern(512, 1), { isDurable: true, repeated: () => {}, guard });
  await vi.waitFor(() => expect(calls).toHaveLength(1));
  const next = device.write(512n, pattern(512, 2), { isDurable: true, guard });
  await device.read(0n, new Uint8Array(512));
  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);

  calls[0]?.resolve();
  await Promise.all([again, next]);
  await device.write(1024n, pattern(512, 3), { isDurable: true, guard });

  expect(numbersOf(requests, COMMAND.write)).toEqual([0, 1, 1, 1]);
  expect(calls).toHaveLength(1);
});

test("a write whose guard rejects fails with that cause, and is not sent again (B9)", async () => {
  const { device, requests } = await openScripted(endFirstConnection);
  const cause = new Error("evicted");
  const options = { isDurable: true, repeated: () => {}, guard: () => Promise.reject(cause) };

  await expect(device.write(0n, pattern(512, 1), options)).rejects.toMatchObject({ cause });
  await expect(device.write(512n, pattern(512, 1), options)).rejects.toMatchObject({ cause });

  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);
});

test("a guard that was called before the newest connection is called again (B9)", async () => {
  const { device, requests } = await openScripted((request) => {
    if (request.peer.number > 1) obey(request);
    else request.peer.socket.destroy();
  });
  const { calls, guard } = manualGuard();
  const written = device.write(0n, pattern(512, 1), { isDurable: true, repeated: () => {}, guard });
  await vi.waitFor(() => expect(calls).toHaveLength(1));
  await device.read(0n, new Uint8Array(512));

  calls[0]?.resolve();
  await vi.waitFor(() => expect(calls).toHaveLength(2));
  expect(numbersOf(requests, COMMAND.write)).toEqual([0]);
  calls[1]?.resolve();

  await written;
});

test("after the server has refused a write, the next one waits for its guard (B9)", async () => {
  const { device, requests } = await openScripted((request) => {
    if (requests.length === 1) request.peer.answer(request.cookie, 1, new Uint8Array(0));
    else obey(request);
  });
  const cause = new Error("evicted");
  const options = { isDurable: true, guard: () => Promise.reject(cause) };
  await expect(device.write(0n, pattern(512, 1), options)).rejects.toMatchObject({
    cause: { code: "ERR_HOLDFAST_NBD_SERVER" },
  });

  await expect(device.write(0n, pattern(512, 1), options)).rejects.toMatchObject({ cause });

  expect(requests).toHaveLength(1);
});

test("a write whose guard never answers fails at its deadline", async () => {
  const { device, server } = await openScripted(obey, { giveUpMs: 200 });
  server.peers[0]?.socket.destroy();
  await vi.waitFor(() => expect(server.peers.length).toBeGreaterThan(1));

  const written = device.write(0n, pattern(512, 1), { isDurable: true, guard: manualGuard().guard });

  await expect(written).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_WRITE" });
});
