/*
 * Trimming, zeroing and reads in one chunk, which servers may refuse for their length without ever having told a limit.
 */
import { expect, test } from "vitest";
import { CHUNK, COMMAND, COMMAND_WHOLE, EXPORT_FLAG } from "../../src/nbd/protocol.ts";
import { openScripted } from "./scripted-device.ts";
import { chunk, SCRIPTED_EXPORT, type ScriptedExport, type ScriptedRequest } from "./scripted-server.ts";

const [EINVAL, EOVERFLOW, ENOTSUP] = [22, 75, 95];
const MIB = 1024 * 1024;

const EXPORT: ScriptedExport = {
  ...SCRIPTED_EXPORT,
  sizeBytes: BigInt(64 * MIB),
  flags: SCRIPTED_EXPORT.flags | EXPORT_FLAG.trim | EXPORT_FLAG.writeZeroes,
};

/** Bytes of each request that was answered without an error, if they follow each other from `start`. */
function coveredFrom(start: number, requests: readonly ScriptedRequest[], limit: number): number {
  let end = start;
  for (const { offset, length } of requests) if (length <= limit && offset === end) end += length;
  return end - start;
}

test.each([
  ["trim", COMMAND.trim, EINVAL],
  ["trim", COMMAND.trim, EOVERFLOW],
  ["writeZeroes", COMMAND.writeZeroes, EINVAL],
  ["writeZeroes", COMMAND.writeZeroes, EOVERFLOW],
] as const)(
  "a server that calls a range too long gets shorter ones: %s, command %i, error %i",
  async (verb, command, errno) => {
    const limit = 3 * MIB;
    const { device, requests } = await openScripted(
      ({ peer, cookie, length }) => peer.answer(cookie, length > limit ? errno : 0),
      {},
      () => EXPORT,
    );

    await device[verb](4096n, 20 * MIB);
    const first = requests.length;
    await device[verb](4096n, 20 * MIB);

    expect(requests.every((request) => request.command === command)).toBe(true);
    expect(coveredFrom(4096, requests.slice(0, first), limit)).toBe(20 * MIB);
    // What was learned stays: nothing is refused the second time.
    expect(requests.slice(first).every(({ length }) => length <= limit)).toBe(true);
  },
);

test("a range that is refused however short it is fails with what the server said", async () => {
  const { device, requests } = await openScripted(
    ({ peer, cookie }) => peer.answer(cookie, EINVAL),
    {},
    () => EXPORT,
  );

  await expect(device.writeZeroes(0n, 32 * MIB)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_DEVICE_WRITE",
    cause: { facts: { errno: "EINVAL" } },
  });
  expect(requests.length).toBeLessThan(20);
});

test("a server that cannot zero is sent zeros; one that cannot trim is left alone", async () => {
  const { device, requests } = await openScripted(
    ({ peer, cookie, command }) => peer.answer(cookie, command === COMMAND.write ? 0 : ENOTSUP),
    {},
    () => EXPORT,
  );

  await device.trim(0n, 8192);
  await device.writeZeroes(0n, 8192);

  expect(requests.map(({ command }) => command)).toEqual([COMMAND.trim, COMMAND.writeZeroes, COMMAND.write]);
  expect(requests.at(-1)?.payload.every((byte) => byte === 0)).toBe(true);
});

test("a read that the server calls too long for one chunk comes in several", async () => {
  const { device, requests } = await openScripted(
    ({ peer, cookie, flags, offset, length }) => {
      if (flags === COMMAND_WHOLE && length > 65_536) return peer.answer(cookie, EOVERFLOW);
      const data = Buffer.alloc(8 + length, 7);
      data.writeBigUInt64BE(BigInt(offset));
      peer.socket.write(chunk(cookie, CHUNK.data, data, true));
    },
    {},
    () => ({ ...EXPORT, flags: EXPORT.flags | EXPORT_FLAG.wholeReads, isStructured: true }),
  );
  const bytes = new Uint8Array(131_072);

  await device.read(0n, bytes);
  await device.read(0n, new Uint8Array(131_072));
  await device.read(0n, new Uint8Array(4096));

  expect(bytes.every((byte) => byte === 7)).toBe(true);
  expect(requests.map(({ flags }) => flags)).toEqual([COMMAND_WHOLE, 0, 0, COMMAND_WHOLE]);
});
