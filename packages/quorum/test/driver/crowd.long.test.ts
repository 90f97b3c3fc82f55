import { type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import { describe, expect, test } from "vitest";
import { DEFAULT_QUORUM_TIMING, startVoter, type Voter } from "../../src/internal.ts";
import { REGION, World } from "./world.ts";

/** As many blocks of hints as a volume has. */
const WIDE = { ...REGION, hintsBlock: 530n, hintsCount: 64 };

interface Crowd {
  readonly world: World;
  readonly voters: readonly Voter[];
  /** The numbers of the voters that have won a term. */
  readonly winners: readonly number[];
  readonly terms: readonly bigint[];
}

/** @param starvedMs - A winner gets the processor for its next write only after so long. */
function startCrowd(count: number, { votes = 1, starvedMs = 0 } = {}): Crowd {
  const world = new World();
  const [winners, terms]: [number[], bigint[]] = [[], []];
  const voters = Array.from({ length: count }, (_, index) => {
    const ports = world.ports();
    let starvedUntil = 0;
    const device: BlockDevice = deviceWith(ports.device, {
      write: async (...request) => {
        await new Promise<void>((resolve) => ports.clock.at(starvedUntil, resolve));
        await ports.device.write(...request);
      },
    });
    return startVoter(
      {
        region: WIDE,
        rid: BigInt(index + 1),
        address: () => `unix:/member-${index}`,
        votes: () => votes,
        timing: DEFAULT_QUORUM_TIMING,
        hearsByHints: true,
        onElected: ({ term }) => {
          terms.push(term);
          winners.push(index);
          starvedUntil = world.now + starvedMs;
        },
        onError: (error) => expect.unreachable(String(error)),
      },
      { ...ports, device },
    );
  });
  return { world, voters, winners, terms };
}

async function requestsWithoutServer(count: number): Promise<number> {
  const { world } = startCrowd(count, { votes: count + 1 });
  await world.pass(2000);
  const before = world.readsCount + world.writesCount;
  await world.pass(2000);
  return world.readsCount + world.writesCount - before;
}

describe("a crowd of voters (E0)", () => {
  test("that misses a server does not take the processor from the next one", async () => {
    expect(await requestsWithoutServer(64)).toBeLessThan(2.5 * (await requestsWithoutServer(12)));
  });

  test("does not depose each new server before it had the time to show itself", async () => {
    const { world, winners } = startCrowd(64, { starvedMs: 1000 });

    await world.pass(12_000);

    expect(winners).toHaveLength(1);
  });

  test("replaces a server that is over within two heartbeats", async () => {
    const { world, voters, winners, terms } = startCrowd(64);
    await world.pass(4000);
    void voters[0]?.stop();

    for (const voter of voters) voter.over(terms[0] ?? 0n);
    await world.pass(2 * DEFAULT_QUORUM_TIMING.heartbeatMs);

    expect(winners).toEqual([0, 1]);
  });
});
