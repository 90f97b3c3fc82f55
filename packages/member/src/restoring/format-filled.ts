/*
 * Makes a volume together with its first content. Its super blocks stay in memory until the content is stored and the member that
 * wrote it has left (I9). Until then no other process recognises the device as a volume, even if this one dies.
 */
import {
  BLOCK_BYTES,
  type BlockDevice,
  blockOffset,
  copyBytes,
  deviceWith,
} from "@holdfast/environment/internal";
import {
  type FormatOptions,
  formatVolume,
  layoutFor,
  SUPER_BLOCK,
  type SuperBlock,
} from "@holdfast/volume/internal";
import { checkLimitNames } from "../wiring/limit-names.ts";
import { type Member, openMember } from "../wiring/member.ts";
import type { OpenMemberOptions } from "../wiring/member-options.ts";

/** Formats `ports.device` and fills it. Everything on it is lost. */
export async function formatFilled(
  format: FormatOptions,
  ports: OpenMemberOptions,
  {
    fill,
    signal,
  }: { readonly fill: (member: Member) => Promise<void>; readonly signal: AbortSignal | undefined },
): Promise<SuperBlock> {
  // The names of the limits are checked now, because opening the member would check them only after the device has been
  // formatted.
  checkLimitNames(ports);
  const supers = new Map<bigint, Uint8Array>();
  const device = withholding(ports.device, supers);
  const superBlock = await formatVolume(device, format, ports.random);
  const member = await openMember({ ...ports, device, votes: 1 });
  try {
    await fill(member);
  } catch (error) {
    await member.abandon();
    throw error;
  }
  await member.close({ signal });
  await ports.device.flush();
  for (const [offsetBytes, block] of supers)
    await ports.device.write(offsetBytes, block, { isDurable: true });
  return superBlock;
}

/**
 * Wraps a device so that writes of the super blocks are kept in memory, and zeros are written in their place. It relies
 * on a super block never being part of a larger request.
 */
function withholding(device: BlockDevice, supers: Map<bigint, Uint8Array>): BlockDevice {
  const offsets = new Set([
    blockOffset(SUPER_BLOCK),
    blockOffset(layoutFor(device.sizeBytes).superCopyBlock),
  ]);
  return deviceWith(device, {
    async read(offsetBytes, into) {
      const block = supers.get(offsetBytes);
      if (block === undefined) await device.read(offsetBytes, into);
      else into.set(block);
    },
    write(offsetBytes, bytes, options) {
      if (!offsets.has(offsetBytes)) return device.write(offsetBytes, bytes, options);
      supers.set(offsetBytes, copyBytes(bytes));
      return device.write(offsetBytes, new Uint8Array(BLOCK_BYTES), options);
    },
  });
}
