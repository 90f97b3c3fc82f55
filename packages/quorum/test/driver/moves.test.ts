/*
 * Rule T7 through the drivers: the keeper that moves terms, and the readers and renewals that must follow them.
 */
import { BLOCK_BYTES, blockOffset } from "@holdfast/environment";
import { describe, expect, test } from "vitest";
import { writeBlocks } from "../../src/driver/write-blocks.ts";
import {
  driveToOutcome,
  Election,
  type ElectionOutcome,
  firstLimits,
  firstTerm,
  formatQuorum,
  type IoPorts,
  isRunningShort,
  type Leadership,
  newestLap,
  nextGeneration,
  type QuorumRegion,
  readNewestRecord,
  readTermStatus,
  recordRanges,
  renewQuorum,
  splitterBlock,
  startLeadership,
  TERM_EXTENTS_MAX,
  TermKeeper,
  type TermKeeperOptions,
  useOf,
  withExtents,
} from "../../src/internal.ts";
import { regionOf } from "../disk.ts";
import { CrashDevice, fewCrashesAt, IMPATIENT_CLOCK, PowerFailure } from "./crash-device.ts";

const REGION: QuorumRegion = {
  ...regionOf(8),
  hintsCount: 0,
  slotsBlock: 0n,
  recordsBlock: 16n,
  recordsCopyBlock: 32n,
};
const AREA_BLOCKS = 48;

/** Servers that never sign out: unless their ends are confirmed, each lap wears all banks out. */
class Servers {
  readonly disk: CrashDevice;
  readonly ports: IoPorts;
  #takenBlocks = AREA_BLOCKS;
  count = 0;
  areEndsConfirmed = false;

  constructor(extentsCount: number) {
    this.disk = new CrashDevice(new Uint8Array((1 + extentsCount) * AREA_BLOCKS * BLOCK_BYTES));
    this.ports = { device: this.disk.open(), clock: IMPATIENT_CLOCK };
  }

  static async withRoomFor(extentsCount: number): Promise<Servers> {
    const servers = new Servers(extentsCount);
    await writeBlocks(formatQuorum(REGION, Uint8Array.of(0), firstLimits(REGION, 0n)), servers.ports.device);
    return servers;
  }

  async elect(fromTerm = 1n): Promise<Leadership> {
    const rid = BigInt(this.count + 1);
    const election = new Election({ region: REGION, rid, claim: rid, fromTerm, yieldAbove: undefined });
    const outcome = await driveToOutcome<ElectionOutcome>(
      election,
      { first: election.handle({ type: "start" }) },
      this.ports,
    );
    if (outcome.type !== "elected") throw outcome.type === "failed" ? outcome.error : new Error("lost");
    expect([...outcome.adopted.payload]).toEqual([this.count]);
    this.count += 1;
    const clock = { ...IMPATIENT_CLOCK, at: () => () => {} };
    const leadership = startLeadership({ region: REGION, rid, ...outcome }, { ...this.ports, clock });
    await this.commit(leadership);
    return leadership;
  }

  async commit(leadership: Leadership): Promise<void> {
    await leadership.commit(Uint8Array.of(this.count), "a");
  }

  keeper(leadership: Leadership, more: Partial<TermKeeperOptions> = {}): TermKeeper {
    const options: TermKeeperOptions = {
      region: REGION,
      rid: BigInt(this.count),
      leadership,
      commit: () => this.commit(leadership),
      endsOf: async (winners) => new Set(this.areEndsConfirmed ? winners.map(({ term }) => term) : []),
      space: {
        take: async ({ mostBlocks }) => {
          if (this.#takenBlocks * BLOCK_BYTES === this.disk.bytes.length) return undefined;
          this.#takenBlocks += mostBlocks;
          return { start: BigInt(this.#takenBlocks - mostBlocks), lengthBlocks: mostBlocks };
        },
        keep: (terms) => {
          leadership.limit(terms);
          return this.commit(leadership);
        },
      },
    };
    return new TermKeeper({ ...options, ...more }, this.ports);
  }

  async until(isLast: (leadership: Leadership) => boolean): Promise<Leadership> {
    while (this.count < 255) {
      const leadership = await this.elect();
      const keeper = this.keeper(leadership);
      while ((await keeper.step()) === "more");
      if (isLast(leadership)) return leadership;
    }
    throw new Error("no server was the last one");
  }

  damage(block: bigint): void {
    const offset = Number(blockOffset(block));
    this.disk.bytes.fill(0xff, offset, offset + 100);
  }
}

/** Two moves, and three laps in the second extent. */
async function movedTwice(): Promise<{ readonly servers: Servers; readonly last: Leadership }> {
  const servers = await Servers.withRoomFor(2);
  const mover = await servers.until(({ terms }) => terms?.extents.length === 2);
  servers.areEndsConfirmed = true;
  return { servers, last: await servers.until(({ term }) => term > mover.term + 36n) };
}

async function renew(ports: IoPorts, region?: QuorumRegion): ReturnType<typeof renewQuorum> {
  return renewQuorum(region ?? (await newestLap(REGION, ports)), ports, undefined, true);
}

describe("terms that have moved (T7)", () => {
  test("are found by a reader that knows only the first slots", async () => {
    const { servers, last } = await movedTwice();
    const { term } = last;

    expect(await readNewestRecord(REGION, servers.ports)).toMatchObject({ term });
    expect(await readTermStatus(REGION, servers.ports, term)).toMatchObject({
      isSuperseded: false,
      isDamaged: false,
      record: { term },
    });
  });

  test("supersede each term before them, for its server and for its members", async () => {
    const servers = await Servers.withRoomFor(2);
    let former = await servers.until(() => true);

    for (let count = 0; count < 20; count += 1) {
      expect(await readTermStatus(REGION, servers.ports, former.term)).toMatchObject({ isSuperseded: false });
      const next = await servers.until(() => true);
      expect(await readTermStatus(REGION, servers.ports, former.term)).toMatchObject({ isSuperseded: true });
      await expect(former.check()).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEPOSED" });
      former = next;
    }

    expect(former.terms?.extents).toHaveLength(2);
  });

  test("are no foreign volume to a voter that looks for its last term in damaged first slots", async () => {
    const { servers, last } = await movedTwice();
    const wrong = useOf(REGION, last.term);
    servers.damage(splitterBlock(wrong, firstTerm(wrong)));

    expect((await servers.elect(last.term)).term).toBe(last.term + 1n);
  });

  test.each([
    ["are found although the last record before the move has rotted", 1n, { term: 22n }],
    [
      "halt elections when that record has rotted and is the newest",
      0n,
      { code: "ERR_HOLDFAST_RECORD_CORRUPT" },
    ],
  ])("%s", async (_, termsBehind, outcome) => {
    const servers = await Servers.withRoomFor(1);
    servers.areEndsConfirmed = true;
    await servers.until(({ term }) => term === 8n);
    servers.areEndsConfirmed = false;
    await servers.until(({ term }) => term >= 12n + termsBehind);
    for (const { address } of recordRanges(REGION, 12n)) servers.damage(address);

    expect(await servers.elect().catch((error: unknown) => error)).toMatchObject(outcome);
  });

  test.each([
    ["the volume has no room", 1, 1],
    ["the record lists as many extents as it can", TERM_EXTENTS_MAX + 1, TERM_EXTENTS_MAX],
  ])("end with a clear error when %s, and a renewal goes on from the last commit", async (_, room, moves) => {
    const servers = await Servers.withRoomFor(room);

    await expect(servers.until(() => false)).rejects.toMatchObject({ code: "ERR_HOLDFAST_TERMS_EXHAUSTED" });

    expect((await readNewestRecord(REGION, servers.ports))?.terms?.extents).toHaveLength(moves);
    expect(await renew(servers.ports)).toMatchObject({
      payload: Uint8Array.of(servers.count),
      terms: { extents: [] },
    });
  });
});

describe("a renewal of moved terms (T7)", () => {
  test("loses nothing when the power fails at any write", async () => {
    const { servers, last } = await movedTwice();
    const region = await newestLap(REGION, servers.ports);
    const whole = new CrashDevice(servers.disk.bytes.slice());
    await renew({ device: whole.open(), clock: IMPATIENT_CLOCK });

    // The first record is lost, torn and whole; the many other writes take turns.
    const firstRecords = new Set(recordRanges(REGION, 1n).flatMap(({ address }) => [address, address + 1n]));
    const crashes = whole.written.flatMap((block, write) =>
      fewCrashesAt(write).filter((_, kind) => firstRecords.has(block) || kind === write % 3),
    );

    for (const crash of crashes) {
      const disk = new CrashDevice(servers.disk.bytes.slice());
      await expect(renew({ device: disk.open(crash), clock: IMPATIENT_CLOCK }, region)).rejects.toThrow(
        PowerFailure,
      );
      const ports = { device: disk.open(), clock: IMPATIENT_CLOCK };
      await renew(ports, region);

      const record = await readNewestRecord(nextGeneration(region), ports);
      expect(record?.payload[0]).toBe(servers.count);
      expect(record?.term).toBeGreaterThan(last.term);
    }
  });

  test("supersedes a server that still runs in the extent", async () => {
    const { servers, last } = await movedTwice();

    await renew(servers.ports);

    expect(await readTermStatus(withExtents(REGION, last.terms), servers.ports, last.term)).toMatchObject({
      isSuperseded: true,
    });
  });

  test("is refused when the newest record is damaged, although older areas hold sound ones", async () => {
    const { servers, last } = await movedTwice();
    for (const { address } of recordRanges(withExtents(REGION, last.terms), last.term))
      servers.damage(address);

    await expect(renew(servers.ports)).rejects.toMatchObject({ code: "ERR_HOLDFAST_RECORD_CORRUPT" });
  });
});

test("a candidate does not lose for ever when both marks of the only term with a bid are damaged", async () => {
  const servers = await Servers.withRoomFor(0);
  servers.areEndsConfirmed = true;
  await servers.until(({ term }) => term === 9n);
  for (const block of [0n, 1n]) servers.damage(splitterBlock(useOf(REGION, 9n), 9n) + block);

  expect((await servers.elect()).term).toBe(10n);
});

test("no slot is prepared behind a commit that was refused (T3)", async () => {
  const servers = await Servers.withRoomFor(0);
  await servers.until(({ term }) => term === 4n);
  const keeper = servers.keeper(await servers.elect(), {
    commit: () => Promise.reject(new Error("no space")),
  });
  const writesBefore = servers.disk.written.length;

  await expect(keeper.step()).rejects.toThrow("no space");
  await expect(keeper.step()).rejects.toThrow("no space");

  expect(servers.disk.written).toHaveLength(writesBefore);
});

test("the only term of a bank whose other slots were left out does not leave the preparation to later ones", async () => {
  const servers = await Servers.withRoomFor(0);
  await servers.until(({ term }) => term === 8n);

  const { term, terms } = await servers.elect();

  expect(term).toBe(9n);
  expect(terms && isRunningShort(REGION, term, terms)).toBe(true);
});
