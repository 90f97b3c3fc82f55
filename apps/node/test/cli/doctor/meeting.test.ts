/*
 * What doctors find on simulated disks, in simulated time.
 */
import { BLOCK_BYTES, type BlockDevice, type Clock, sleep } from "@holdfast/environment";
import { ManualClock, MemoryDevice, SeededRandom } from "@holdfast/memory-ports";
import { sealHint } from "@holdfast/quorum/internal";
import { layoutFor } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { Dial, type Place } from "../../../src/cli/doctor/card.ts";
import { Meeting } from "../../../src/cli/doctor/meeting.ts";
import { reportOf } from "../../../src/cli/doctor/meeting-findings.ts";

const REGION = { ...layoutFor(16n << 20n).quorum, fsid: 7n };
const DISK_BYTES = 128 * BLOCK_BYTES;

/** How one host differs from a healthy one. */
interface Host {
  readonly place?: Partial<Place>;
  readonly device?: BlockDevice;
  readonly hostsCount?: number;
  readonly startsMs?: number;
  readonly diesMs?: number;
  readonly aheadMs?: number;
  readonly rate?: number;
  /** The name of a host that it cannot dial. */
  readonly misses?: string;
  /** How that dial ends. */
  readonly miss?: number;
}

const HINT = { rid: 1n, term: 1n, counter: 1, reachesServer: true, isServing: true, address: "" };

class World {
  readonly clock: ManualClock = new ManualClock();
  readonly disk: MemoryDevice = new MemoryDevice(DISK_BYTES);
  readonly random: SeededRandom = new SeededRandom(1);

  constructor() {
    for (let index = 0; index < REGION.hintsCount; index += 1) this.writeHint(index);
  }

  writeHint(index: number): void {
    const block = REGION.hintsBlock + BigInt(index);
    this.disk.block(block).set(sealHint(REGION, block, HINT));
  }

  /** The disk, or a view of it, where each request takes effect in the middle of its time. */
  slow(timeMs: (kind: "read" | "write") => number, inner: BlockDevice = this.disk): BlockDevice {
    const timed = async (ms: number, request: () => Promise<void>): Promise<void> => {
      await sleep(this.clock, ms / 2);
      await request();
      await sleep(this.clock, ms / 2);
    };
    return view({
      read: (offset, into) => timed(timeMs("read"), () => inner.read(offset, into)),
      write: (offset, bytes, options) => timed(timeMs("write"), () => inner.write(offset, bytes, options)),
    });
  }

  /** Writes pass through, and reads come from a copy that is at most `lifeMs` old. */
  cached(lifeMs: number): BlockDevice {
    const copy = new MemoryDevice(DISK_BYTES);
    let untilMs = 0;
    const fill = (): void => {
      if (this.clock.now() < untilMs) return;
      copy.bytes.set(this.disk.bytes);
      untilMs = this.clock.now() + lifeMs;
    };
    return this.slow(
      () => 4,
      view({
        read: (offset, into) => (fill(), copy.read(offset, into)),
        write: async (...request) =>
          void (await Promise.all([copy.write(...request), this.disk.write(...request)])),
      }),
    );
  }

  /** Runs a doctor on hosts named a, b, c. The result has the findings of each that are not "ok". */
  async examine(...hosts: readonly Host[]): Promise<readonly (readonly string[])[]> {
    const state = { isOver: false };
    const all = Promise.all(
      hosts.map((host, index) => this.#run(host, "abcdefgh".charAt(index), hosts.length)),
    );
    void Promise.allSettled([all]).then(() => (state.isOver = true));
    while (!state.isOver) await this.clock.advance(100);
    return await all;
  }

  async #run(host: Host, name: string, count: number): Promise<readonly string[]> {
    const { device = this.slow(() => 4), hostsCount = count, startsMs = 0, aheadMs = 0, rate = 1 } = host;
    const clock: Clock = {
      now: () => this.clock.now() * rate,
      wallMs: () => 1e12 + this.clock.now() + aheadMs,
      at: (deadlineMs, action) => this.clock.at(deadlineMs / rate, action),
      yield: () => this.clock.yield(),
    };
    const death = new AbortController();
    if (host.diesMs !== undefined) this.clock.at(host.diesMs, () => death.abort());
    await sleep(this.clock, startsMs);
    const place = { host: name, name, address: `tls://${name}:7000`, isHostOnly: false, ...host.place };
    const options = { fsid: REGION.fsid, place, hostsCount, waitMs: 5000, signal: death.signal };
    const dial = async (other: Place) => ({
      outcome: other.name === host.misses ? (host.miss ?? Dial.failed) : Dial.reached,
    });
    try {
      const minutes = await new Meeting(options, { device, clock, random: this.random, dial }).hold();
      return reportOf(minutes, { ...options, isDirect: true }).findings.flatMap((finding) =>
        finding.status === "ok"
          ? []
          : [`${finding.status} ${finding.subject}: ${finding.message}; ${finding.remedy}`],
      );
    } catch (error) {
      if (death.signal.aborted) return ["ended"];
      throw error;
    }
  }
}

function view(requests: Pick<BlockDevice, "read" | "write">): BlockDevice {
  return Object.assign(new MemoryDevice(0), requests);
}

function like(...patterns: readonly RegExp[]): readonly unknown[] {
  return patterns.map((pattern) => expect.stringMatching(pattern));
}

const NOT_EXAMINED = [/^unknown network: not examined/, /^unknown clocks: not examined/];

test("a healthy disk gives no finding, although hosts stall, start apart, and voters overwrite the cards", async () => {
  const world = new World();
  const stalling = (): BlockDevice =>
    world.slow(() =>
      world.random.u32() % 20 === 0 ? world.random.u32() % 300 : 1 + (world.random.u32() % 8),
    );
  const vote = (): void => {
    world.writeHint(world.random.u32() % REGION.hintsCount);
    world.clock.at(world.clock.now() + 5, vote);
  };
  vote();

  const found = await world.examine(...[0, 700, 3000].map((startsMs) => ({ device: stalling(), startsMs })));

  expect(found).toEqual([[], [], []]);
});

test("a disk that gets other data while the doctor waits is not written again", async () => {
  const world = new World();
  world.clock.at(1000, () => world.disk.bytes.fill(0x5a));

  await expect(world.examine({ hostsCount: 2 })).rejects.toThrow("has other data");

  expect(new Set(world.disk.bytes)).toEqual(new Set([0x5a]));
});

test("damaged hints are left alone, and keep no doctors from meeting", async () => {
  const world = new World();
  const damaged = world.disk.bytes.subarray(80 * BLOCK_BYTES, 108 * BLOCK_BYTES).fill(0x5a);

  expect(await world.examine({}, {})).toEqual([[], []]);
  expect(new Set(damaged)).toEqual(new Set([0x5a]));
});

test("two doctors that draw the same block still meet", async () => {
  const world = new World();
  const draw = world.random.u32.bind(world.random);
  world.random.u32 = () => (world.clock.now() > 0 && world.clock.now() < 10 ? 3 : draw());

  expect(await world.examine({}, {})).toEqual([[], []]);
});

test("the cards of an earlier run are not taken for a host", async () => {
  const world = new World();
  await world.examine({}, {});

  expect(await world.examine({ hostsCount: 2 }, { hostsCount: 2, startsMs: 120_000 })).toEqual([
    like(/^problem sharing: only 1 of 2 hosts took part: b had finished earlier/, ...NOT_EXAMINED),
    like(/^problem sharing: only 1 of 2 hosts took part: no writes of the others/, ...NOT_EXAMINED),
  ]);
});

test("hosts with a cache each are told so, and the later one names the other", async () => {
  const world = new World();

  const found = await world.examine(
    { device: world.cached(Infinity) },
    { device: world.cached(Infinity), startsMs: 1000 },
  );

  expect(found).toEqual([
    like(/^problem sharing: only 1 of 2 .* separate caches .* would destroy it/, ...NOT_EXAMINED),
    like(/^problem sharing: .* one write of a appeared here, and no later one/, ...NOT_EXAMINED),
  ]);
});

test("a host that sees the other, but is not seen, does not pass", async () => {
  const world = new World();

  const [first] = await world.examine({}, { device: world.cached(Infinity) });

  expect(first).toEqual(like(/^problem sharing: the writes of this host are not seen on b/, ...NOT_EXAMINED));
});

test("a cache that keeps blocks for only 20 ms, on one host, is found by both", async () => {
  const world = new World();

  const found = await world.examine({}, { device: world.cached(20) });

  expect(found.map(([first]) => first)).toEqual(
    like(/^problem sharing: .* b are seen late/, /^problem sharing: .* a are seen late/),
  );
});

test("a doctor that is ended halfway is given up and named", async () => {
  const found = await new World().examine({}, { diesMs: 600 });

  expect(found[0]).toEqual(like(/^problem sharing: the writes of b stopped appearing/, ...NOT_EXAMINED));
});

test("a host that comes when the others have begun is told to repeat, not that it has a cache", async () => {
  const found = await new World().examine(
    { hostsCount: 2 },
    { hostsCount: 2 },
    { hostsCount: 2, startsMs: 600 },
  );

  expect(found[2]).toEqual(like(/a, b went on without this one; start .* --hosts 3$/, ...NOT_EXAMINED));
});

test("a host more than --hosts says is noticed by those that went on without it", async () => {
  const [first, second] = await new World().examine(
    ...[0, 0, 600].map((startsMs) => ({ hostsCount: 2, startsMs })),
  );

  const extra = like(/^unknown sharing: not examined with c, .* --hosts 2 is too small; .* --hosts 3$/);
  expect([first, second]).toEqual([extra, extra]);
});

test("a host more than --hosts says, which comes after the others have finished, names them", async () => {
  const found = await new World().examine(...[0, 0, 20_000].map((startsMs) => ({ hostsCount: 2, startsMs })));

  expect(found[2]).toEqual(like(/a, b had finished earlier.* each with --hosts 3\. /, ...NOT_EXAMINED));
});

test.for([0, 20_000])("--hosts 1 does not overlook a host that began %d ms before", async (startsMs) => {
  const [, second] = await new World().examine({ hostsCount: 1 }, { hostsCount: 1, startsMs });

  expect(second).toEqual(like(/^unknown sharing: not examined with a, .* --hosts 2$/));
});

test("--hosts 1 takes a second doctor of the same host for no other host", async () => {
  const one = { hostsCount: 1, place: { host: "a" } };

  expect(await new World().examine(one, one)).toEqual([[], []]);
});

test("two doctors under one kernel prove nothing about two hosts", async () => {
  const [first] = await new World().examine({}, { place: { host: "a" } });

  expect(first).toEqual(like(/^problem sharing: only 1 of 2 .* counts as the same host/, ...NOT_EXAMINED));
});

test("a lock that moves between the hosts is found, with the remedy for Ceph", async () => {
  const world = new World();
  let owner = "";
  const locking = (name: string): BlockDevice =>
    world.slow((kind) => {
      if (kind === "read" || owner === name) return 4;
      owner = name;
      return 40;
    });

  const found = await world.examine({ device: locking("a") }, { device: locking("b") });

  const lock = like(
    /^problem disk: .* 4.0 ms, 40 ms after another host's: .*--image-shared.*rbd feature disable/,
  );
  expect(found).toEqual([lock, lock]);
});

test("a slow disk gets a factor for the timing, and its clock rates are not called fine", async () => {
  const world = new World();

  const [first] = await world.examine({ device: world.slow(() => 250) }, { device: world.slow(() => 250) });

  expect(first).toEqual(like(/^problem disk: .* --timing 3$/, /^unknown clocks: the clock rate of b/));
});

test("a clock that is ahead, and one that runs fast, are found", async () => {
  const [first] = await new World().examine({}, { aheadMs: 2500 }, { rate: 1.03 });

  expect(first?.toSorted()).toEqual(
    like(
      /^problem clocks: the clock of b is 2.5 s ahead/,
      /^problem clocks: the clock of c runs [23]\.\d % faster/,
    ),
  );
});

test("a way that loses packets of full size is named on both hosts", async () => {
  expect(await new World().examine({ misses: "b", miss: Dial.onlySmall }, {})).toEqual([
    like(/^problem network: this host reaches b .* only with small packets.* MTU/),
    like(/^problem network: a reaches this host .* only with small packets.* MTU/),
  ]);
});

test("a way that is closed in one direction is named on both hosts", async () => {
  expect(await new World().examine({ misses: "b" }, {})).toEqual([
    like(/^problem network: this host cannot reach b at tls:\/\/b:7000; let TCP port 7000 of b/),
    like(/^problem network: a cannot reach this host at tls:\/\/b:7000/),
  ]);
});

test.for([
  [{ address: "tcp://127.0.0.1:7000", isHostOnly: true }, /^problem network: b listens at .*--listen auto$/],
  [{ address: "tls://a:7000" }, /^problem network: this host and b both have the address/],
  [{ address: "" }, /^unknown network: not examined: no port was opened on b/],
] as const)("a host with %j is not called reachable", async ([place, finding]) => {
  const [first] = await new World().examine({}, { place });

  expect(first).toEqual(like(finding));
});
