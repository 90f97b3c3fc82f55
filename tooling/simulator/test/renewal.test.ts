/*
 * Terms that run out, and their renewal: a run has terms enough, so these members and their operator have a schedule of
 * their own.
 */
import { BLOCK_BYTES, type FenceAgent, utf8 } from "@holdfast/environment";
import { type Member, openMember } from "@holdfast/member/internal";
import { formatVolume, renewVolume } from "@holdfast/volume/internal";
import { BlockHeader, BlockType } from "@holdfast/wire-format";
import { expect, test } from "vitest";
import type { SimulatedPorts, SimulatedProcess } from "../src/index.ts";
import { type Simulated, simulate } from "./simulated.ts";

/** One for mkfs, three for servers. */
const TERMS_MAX = 4;

const SIZE_BYTES = 1024n * 1024n * 1024n;

/** Longer than elections last, and than a fence agent waits. */
const LATE_MS = 60_000;

interface Opened {
  readonly process: SimulatedProcess;
  readonly member: Member;
}

async function open({ start, settle }: Simulated, host: string): Promise<Opened> {
  const { process, ports } = start(host);
  const { fenceAgent: _, ...others } = ports;
  const member = await settle(openMember({ ...others, name: host, listenAddress: `sim://${host}:0` }));
  process.rid = member.rid;
  return { process, member };
}

async function put({ settle }: Simulated, { member }: Opened, value: string): Promise<void> {
  const data = await settle(member.dataset());
  await settle(data.put("k", value));
}

function renew(
  { settle }: Simulated,
  { device, clock, processes }: SimulatedPorts,
  fenceAgent?: FenceAgent,
): ReturnType<typeof renewVolume> {
  const { signal } = new AbortController();
  const asked = fenceAgent === undefined ? {} : { fenceAgent };
  return settle(
    renewVolume({ device, clock, processes, rid: 99n, fenced: new Set<bigint>(), signal, ...asked }),
  );
}

/** X and Y of one or two slots, new. */
function isPreparation(bytes: Uint8Array): boolean {
  return [0, BLOCK_BYTES].some((offset) => sealedType(bytes.subarray(offset)) === BlockType.pristine);
}

function sealedType(bytes: Uint8Array): number {
  return bytes.length < BLOCK_BYTES
    ? 0
    : BlockHeader.read(new DataView(bytes.buffer, bytes.byteOffset), 0).type;
}

test("Scenario 16: used-up terms are not renewed while a write of a server is under way, and are when its end is confirmed", async () => {
  const simulated = simulate(1n, SIZE_BYTES);
  const { settle, start, disk, advance } = simulated;
  const { ports } = start("operator");
  await settle(formatVolume(ports.device, { label: "few", votes: 1, termsMax: TERMS_MAX }, ports.random));
  for (const value of ["1", "2"]) {
    const server = await open(simulated, `host-${value}`);
    await put(simulated, server, value);
    server.process.kill();
  }
  // It serves the last term that is open, and what prepares others is late.
  disk.setTrap({
    moment: "submitted",
    spring: ({ bytes }) => (isPreparation(bytes) ? { type: "late", delayMs: LATE_MS } : undefined),
  });
  const zombie = await open(simulated, "host-3");
  await put(simulated, zombie, "3");
  const data = await settle(zombie.member.dataset());
  void data.put("k", "never acknowledged");
  await advance(50);
  zombie.process.pause();

  await expect(open(simulated, "host-4")).rejects.toMatchObject({ code: "ERR_HOLDFAST_TERMS_EXHAUSTED" });
  const refused = { code: "ERR_HOLDFAST_RENEW_REFUSED" };
  await expect(renew(simulated, ports)).rejects.toMatchObject(refused);
  await expect(renew(simulated, ports, ports.fenceAgent)).rejects.toMatchObject(refused);
  expect(disk.writesInFlight).toBeGreaterThan(0);

  await advance(LATE_MS);
  // Behind the lap that was being prepared.
  expect(await renew(simulated, ports, ports.fenceAgent)).toMatchObject({ generation: 2 });

  const next = await open(simulated, "host-5");
  const found = await settle((await settle(next.member.dataset())).get("k"));
  expect(["3", "never acknowledged"]).toContain(found === undefined ? undefined : utf8.decode(found));
  expect(next.member.report()).toMatchObject({ isServing: true });
});
