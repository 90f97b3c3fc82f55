import { BLOCK_BYTES, type BlockDevice, DeviceError, HoldfastError, sleep } from "@holdfast/environment";
import { describe, expect, test } from "vitest";
import {
  DEFAULT_QUORUM_TIMING,
  type Leader,
  RECORD_PAYLOAD_BYTES_MAX,
  type LeadOptions,
  formatElection,
  lead,
  openElection,
  renewElection,
} from "../../src/internal.ts";
import { World } from "./world.ts";

/** What a promise has come to so far. */
interface Progress<T> {
  value: T | undefined;
  error: unknown;
}

function follow<T>(promise: Promise<T>): Progress<T> {
  const progress: Progress<T> = { value: undefined, error: undefined };
  promise.then(
    (value) => {
      progress.value = value;
    },
    (error: unknown) => {
      progress.error = error;
    },
  );
  return progress;
}

/** Runs a promise to its end while time passes. */
async function during<T>(world: World, promise: Promise<T>, ms = 2000): Promise<T> {
  const settled = promise.then(
    () => {},
    () => {},
  );
  await world.pass(ms);
  await settled;
  return promise;
}

async function newWorld(state?: Uint8Array): Promise<World> {
  const world = new World();
  await during(world, formatElection(world.ports(), state));
  return world;
}

function run(world: World, options: Partial<LeadOptions> = {}): Progress<Leader> {
  return follow(lead({ ...world.ports(), ...options }));
}

async function leaderOf(world: World): Promise<Leader> {
  return during(world, lead(world.ports()));
}

describe("a device for an election", () => {
  test("is made once; what is none, or too small, is refused with a word on what to do", async () => {
    const world = new World();
    const ports = world.ports();

    await expect(during(world, lead(ports))).rejects.toMatchObject({ code: "ERR_HOLDFAST_ELECTION_MISSING" });
    const small = { ...ports.device, sizeBytes: BigInt(29 * BLOCK_BYTES) };
    await expect(during(world, formatElection({ ...ports, device: small }))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_ELECTION_TOO_SMALL",
    });
    await during(world, formatElection(ports));
    await expect(during(world, formatElection(ports))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_ELECTION_EXISTS",
    });

    expect(await during(world, openElection(ports.device))).toMatchObject({ termsMax: 97, generation: 0 });
  });

  test("that several processes format at once is made by one, and keeps what its leader saves", async () => {
    for (let afterMs = 0; afterMs < 14; afterMs += 1) {
      const world = new World();
      const [made, leaders]: [number[], Progress<Leader>[]] = [[], []];
      const start = async (number: number): Promise<Leader> => {
        await formatElection(world.ports(), Uint8Array.of(number)).then(
          () => made.push(number),
          (error: unknown) => expect(codeOf(error)).toBe("ERR_HOLDFAST_ELECTION_EXISTS"),
        );
        const leader = await lead({ ...world.ports(), timing: { electionTimeoutMs: 400 } });
        await leader.save(Uint8Array.of(...leader.state, 9));
        await leader.resign();
        return leader;
      };
      for (const number of [1, 2, 3]) {
        leaders.push(follow(start(number)));
        await world.pass(afterMs);
      }
      await world.pass(8000);

      expect(made).toHaveLength(1);
      expect(leaders.map(({ error }) => error)).toEqual([undefined, undefined, undefined]);
      expect(new Set(leaders.map(({ value }) => value?.token)).size).toBe(3);
      expect([...(await leaderOf(world)).state]).toEqual([...made, 9, 9, 9]);
    }
  });

  test("whose format was interrupted can be formatted, and the first process then gives up", async () => {
    const world = new World();
    world.bytes.fill(0);
    const ports = world.ports();
    const resumed = Promise.withResolvers<void>();
    let flushesCount = 0;
    const flush = () => ((flushesCount += 1) === 1 ? resumed.promise : ports.device.flush());
    const first = follow(formatElection({ ...ports, device: { ...ports.device, flush } }));
    await world.pass(100);

    await during(world, formatElection({ ...ports, overwrite: false }, Uint8Array.of(2)), 7000);
    const { writesCount } = world;
    resumed.resolve();
    await world.pass(1000);

    expect([codeOf(first.error), world.writesCount]).toEqual(["ERR_HOLDFAST_ELECTION_EXISTS", writesCount]);
    expect([...(await leaderOf(world)).state]).toEqual([2]);
  });

  test("is not made over other data, if the caller says so", async () => {
    const world = new World();
    world.bytes.fill(0);
    world.bytes[300 * BLOCK_BYTES + 77] = 1;

    const refused = follow(formatElection({ ...world.ports(), overwrite: false }));
    await world.pass(1000);

    expect([codeOf(refused.error), world.writesCount]).toEqual(["ERR_HOLDFAST_ELECTION_OCCUPIED", 0]);
  });

  test("is not renewed under a running leader", async () => {
    const world = await newWorld();
    const leader = await leaderOf(world);

    await expect(during(world, renewElection(world.ports()))).rejects.toMatchObject({
      code: "ERR_HOLDFAST_ELECTION_IN_USE",
    });

    await during(world, leader.check());
  });

  test("that several processes renew at once is renewed by one, and keeps what its leader saves", async () => {
    for (const afterMs of [0, 1, 2, 3, 5, 8, 13, 21, 34, 55, 600]) {
      const world = await newWorld(Uint8Array.of(4));
      await during(world, (await leaderOf(world)).resign());
      const leaders: Progress<Leader>[] = [];
      const start = async (): Promise<Leader> => {
        await renewElection(world.ports());
        const leader = await lead({ ...world.ports(), timing: { electionTimeoutMs: 400 } });
        await leader.save(Uint8Array.of(...leader.state, 9));
        await leader.resign();
        return leader;
      };
      for (let count = 0; count < 2; count += 1) {
        leaders.push(follow(start()));
        await world.pass(afterMs);
      }
      await world.pass(10_000);

      expect(leaders.map(({ error }) => error)).toEqual([undefined, undefined]);
      expect(new Set(leaders.map(({ value }) => value?.token)).size).toBe(2);
      expect(await during(world, openElection(world.ports().device))).toMatchObject({ generation: 1 });
      expect([...(await leaderOf(world)).state]).toEqual([4, 9, 9]);
    }
  });

  test("is renewed although a block of its hints cannot be read", async () => {
    const world = await newWorld(Uint8Array.of(4));
    world.badReads.add(3n);

    await during(world, renewElection(world.ports()), 8000);

    expect(await during(world, lead(world.ports()), 8000)).toMatchObject({
      token: 99n,
      state: Uint8Array.of(4),
    });
  });

  test("whose flushes are slow is made by one of two processes in the end", async () => {
    const world = new World();
    world.bytes.fill(0);
    const start = (): Progress<string> => {
      const ports = world.ports();
      let dirtyCount = 0;
      const device: BlockDevice = {
        ...ports.device,
        write: (...args) => ports.device.write(...args).then(() => void (dirtyCount += 1)),
        flush: () => sleep(ports.clock, 12 * dirtyCount).then(() => void (dirtyCount = 0)),
      };
      return follow(formatElection({ ...ports, device }).then(() => "made", codeOf));
    };

    const formats = [start(), start()];
    await world.pass(20_000);

    expect(new Set(formats.map(({ value }) => value))).toEqual(
      new Set(["made", "ERR_HOLDFAST_ELECTION_EXISTS"]),
    );
  });

  test("that was closed is not taken for a rival, and lets no candidate wait for ever", async () => {
    const world = await newWorld();
    const ports = world.ports();
    const facts = { device: "memory:", offsetBytes: 0n, lengthBytes: 0 };
    const closed = new DeviceError("ERR_HOLDFAST_DEVICE_CLOSED", "the device is closed", facts);
    const device = { ...ports.device };
    const leader = await during(world, lead({ ...ports, device }));
    const [candidate, lost] = [run(world, { device }), follow(leader.lost)];
    await world.pass(1000);

    device.read = device.write = () => Promise.reject(closed);

    await expect(during(world, leader.check())).rejects.toBe(closed);
    expect(lost.value).toBe(closed);
    expect(candidate.error).toBe(closed);
  });

  test("that is read-only lets no candidate wait for ever", async () => {
    const ports = (await newWorld()).ports();
    const device = { ...ports.device, isReadOnly: true };

    await expect(lead({ ...ports, device })).rejects.toThrow("was opened read-only");
  });

  test("that was cut short is refused; no term of it is used up", async () => {
    const world = await newWorld();
    const { writesCount } = world;
    const ports = world.ports();
    const device = { ...ports.device, sizeBytes: ports.device.sizeBytes / 2n };
    const code = "ERR_HOLDFAST_ELECTION_TOO_SMALL";

    await expect(during(world, lead({ ...ports, device }))).rejects.toMatchObject({ code });
    await expect(during(world, renewElection({ ...ports, device }))).rejects.toMatchObject({ code });

    expect(world.writesCount).toBe(writesCount);
  });

  test("can be renewed: the state stays, and tokens go on rising", async () => {
    const world = await newWorld(new Uint8Array([4, 2]));
    const first = await leaderOf(world);
    await during(world, first.resign());

    await during(world, renewElection(world.ports()));

    const next = await leaderOf(world);
    expect(next.token).toBe(99n);
    expect([...next.state]).toEqual([4, 2]);
  });
});

describe("a leader", () => {
  test("is one of those who run; the others wait", async () => {
    const world = await newWorld();
    const runs = [run(world), run(world), run(world)];

    await world.pass(10_000);

    expect(runs.filter(({ value }) => value !== undefined)).toHaveLength(1);
    expect(runs.map(({ error }) => error)).toEqual([undefined, undefined, undefined]);
  });

  test("finds what the one before it has saved, under a greater token", async () => {
    const world = await newWorld();
    const first = await leaderOf(world);
    expect(first.state).toHaveLength(0);
    await during(world, Promise.all([first.save(new Uint8Array([1])), first.save(new Uint8Array([2]))]));
    const next = run(world);

    await during(world, first.resign());

    expect(next.value?.token).toBe(first.token + 1n);
    expect(next.value?.state).toEqual(new Uint8Array([2]));
  });

  test("that resigns is followed within a heartbeat and the time of one reading of the hints", async () => {
    const world = await newWorld();
    const first = await leaderOf(world);
    const next = run(world);
    await world.pass(5000);
    const { electionTimeoutMs, heartbeatMs } = DEFAULT_QUORUM_TIMING;

    await during(world, first.resign(), electionTimeoutMs / 2 + heartbeatMs);

    expect(await first.lost).toBeUndefined();
    expect(next.value).toBeDefined();
  });

  test("that resigned is refused everything, also while nobody has followed; what it saved before counts", async () => {
    const world = await newWorld();
    const leader = await leaderOf(world);
    const saved = leader.save(new Uint8Array([8]));
    const resigned = Promise.all([leader.resign(), leader.resign()]);
    const [check, late] = [follow(leader.check()), follow(leader.save(new Uint8Array([9])))];
    await during(world, Promise.all([saved, resigned]));

    for (const { error } of [check, late])
      expect(error).toMatchObject({ code: "ERR_HOLDFAST_RESIGNED", facts: { term: leader.token } });
    expect((await leaderOf(world)).state).toEqual(new Uint8Array([8]));
  });

  test("learns by itself that its device stands still, and another one leads when it answers again", async () => {
    const world = await newWorld();
    const leader = await leaderOf(world);
    const lost = follow(leader.lost);

    world.isStalled = true;
    await world.pass(6000);

    expect(lost.value).toMatchObject({ code: "ERR_HOLDFAST_DEVICE_STALLED" });
    world.isStalled = false;
    expect((await during(world, lead(world.ports()), 6000)).token).toBe(leader.token + 1n);
  });

  test.each([
    [undefined, 4000, false],
    [undefined, 6000, true],
    [{ electionTimeoutMs: 1000 }, 2000, true],
  ])("with the timing %j that pauses for %i ms is replaced: %s", async (timing, pauseMs, isReplaced) => {
    const world = await newWorld();
    const ports = { ...world.ports(), ...(timing && { timing }) };
    let resumesAtMs = 0;
    const at: typeof ports.clock.at = (deadline, action) => {
      let cancel = ports.clock.at(deadline, () => {
        if (world.now < resumesAtMs) cancel = ports.clock.at(resumesAtMs, action);
        else action();
      });
      return () => cancel();
    };
    const leader = await during(world, lead({ ...ports, clock: { ...ports.clock, at } }));
    const [next, lost] = [run(world, ports), follow(leader.lost)];

    resumesAtMs = world.now + pauseMs;
    await world.pass(10_000);

    expect([next.value !== undefined, lost.value !== undefined]).toEqual([isReplaced, isReplaced]);
  });

  test("whose file is deleted or replaced passes no check and saves nothing, and no candidate follows it there", async () => {
    const world = await newWorld();
    const facts = { device: "memory:", offsetBytes: 0n, lengthBytes: 0 };
    let gone: Error | undefined;
    const checkName = () => (gone === undefined ? Promise.resolve() : Promise.reject(gone));
    const device = { ...world.ports().device, checkName };
    const leader = await during(world, lead({ ...world.ports(), device }));
    const next = run(world, { device });

    gone = new DeviceError("ERR_HOLDFAST_DEVICE_REPLACED", "the file was deleted", facts);
    const calls = [follow(leader.check()), follow(leader.save(new Uint8Array([1])))];
    await world.pass(7000);

    expect([...calls, next].map(({ error }) => error)).toEqual([gone, gone, gone]);
    expect(await leader.lost).toBe(gone);
  });

  test("whose device goes back to an older copy does not share its token with the next one", async () => {
    const world = await newWorld();
    const copy = world.bytes.slice();
    const first = await leaderOf(world);

    world.bytes.set(copy);
    const second = await during(world, lead(world.ports()), 6000);

    expect(second.token).toBe(first.token);
    const calls = [follow(first.check()), follow(first.save(new Uint8Array([1])))];
    await during(world, second.check());
    expect(calls.map(({ error }) => codeOf(error))).toEqual(Array(2).fill("ERR_HOLDFAST_DEVICE_ROLLED_BACK"));
  });

  test("may save more than fits only in vain: that costs it nothing", async () => {
    const world = await newWorld();
    const leader = await leaderOf(world);

    await expect(
      during(world, leader.save(new Uint8Array(RECORD_PAYLOAD_BYTES_MAX + 1))),
    ).rejects.toBeInstanceOf(RangeError);

    await during(world, leader.check());
    await during(world, leader.save(new Uint8Array(RECORD_PAYLOAD_BYTES_MAX)));
    expect(leader.state).toHaveLength(RECORD_PAYLOAD_BYTES_MAX);
  });
});

describe("a candidate that gives up", () => {
  test("is told so, and holds nothing: whenever it does, the next one leads", async () => {
    const world = await newWorld();
    const seen = new Set<string>();
    // An election by a candidate alone begins within 60 ms after its start and takes some ten milliseconds.
    for (let afterMs = 0; afterMs < 88; afterMs += 2) {
      const control = new AbortController();
      const waiting = run(world, { signal: control.signal });
      await world.pass(afterMs);
      control.abort();
      await world.pass(1000);

      seen.add(waiting.value === undefined ? codeOf(waiting.error) : "leads");
      const resigned = follow(waiting.value?.resign() ?? Promise.resolve());
      await world.pass(100);
      expect(resigned.error).toBeUndefined();
    }

    expect([...seen].sort()).toEqual(["ERR_HOLDFAST_CANCELLED", "leads"]);
    expect((await leaderOf(world)).token).toBeGreaterThan(2n);
  });

  test("before it began does not begin", async () => {
    const world = await newWorld();
    await expect(
      during(world, lead({ ...world.ports(), signal: AbortSignal.abort() })),
    ).rejects.toMatchObject({
      code: "ERR_HOLDFAST_CANCELLED",
    });
  });
});

test("a leader has a name that fits, and times that fit each other", async () => {
  const ports = new World().ports();
  const timing = DEFAULT_QUORUM_TIMING;

  await expect(lead({ ...ports, name: "" })).rejects.toBeInstanceOf(TypeError);
  await expect(lead({ ...ports, name: "x".repeat(255) })).rejects.toBeInstanceOf(RangeError);
  for (const [wrong, message] of [
    [{ heartbeatMs: 0 }, /heartbeatMs must be a number of milliseconds greater than 0/],
    [{ electionTimeoutMs: Number.NaN }, /electionTimeoutMs must be a number/],
    [{ electionTimeoutMs: 299 }, /at least three heartbeats \(300\), not 299/],
    [{ backoffMaxMs: 49 }, /backoffMaxMs must be at least backoffMinMs/],
    [{ deviceStallMs: 99 }, /deviceStallMs must be at least one heartbeat/],
  ] as const)
    await expect(lead({ ...ports, timing: { ...timing, ...wrong } })).rejects.toThrow(message);
});

test.each(["electionTimeoutMS", "electionTimeout", "electionTimoutMs"])(
  "a misspelt %s is not ignored",
  async (name) => {
    const ports = new World().ports();

    await expect(lead({ ...ports, timing: { [name]: 60_000 } })).rejects.toThrow(
      `timing has no "${name}": did you mean "electionTimeoutMs"?`,
    );
  },
);

test("a time of a session is refused, and not ignored", async () => {
  const timing = { heartbeatMs: 100, peerTimeoutMs: 400 };

  await expect(lead({ ...new World().ports(), timing })).rejects.toThrow('timing has no "peerTimeoutMs"');
});

function codeOf(error: unknown): string {
  return error instanceof HoldfastError ? String(error.code) : String(error);
}
