/* Restores backups to new devices of a simulated world whose time is moving. */
import { type BlockDevice, MIB, SILENT_LOGGER } from "@holdfast/environment/internal";
import { MemoryDevice } from "@holdfast/memory-ports";
import { type Member, readBackup, restoreBackup } from "../../src/internal.ts";
import { cryptography, type MemberWorld } from "../world/member-world.ts";

export async function collect<T>(source: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const each of source) all.push(each);
  return all;
}

export async function* streamOf(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}

export async function restoredFrom(
  world: MemberWorld,
  pieces: readonly Uint8Array[],
  device: BlockDevice = new MemoryDevice(16 * MIB),
): Promise<Member> {
  const { clock, random, network: transport } = world;
  const ports = {
    device,
    clock,
    random,
    transport,
    cryptography,
    log: SILENT_LOGGER,
    listenAddress: "memory:restore",
  };
  await readBackup(streamOf(pieces), undefined, (backup) =>
    restoreBackup(backup, { label: "", votes: 1, termsMax: 16 }, ports),
  );
  return await world.begin({ device }).opening;
}
