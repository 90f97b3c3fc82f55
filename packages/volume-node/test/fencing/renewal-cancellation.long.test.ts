/*
 * Renewals that are given up.
 */
import { openBlockDevice, removeMemoryDevice } from "@holdfast/block-device";
import { type Clock, CancelledError, deviceWith } from "@holdfast/environment/internal";
import { formatVolume, readSuper, renewVolume, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { nodeClock, nodeProcesses, nodeRandom } from "@holdfast/platform-node";
import { digestOf, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { renewTerms } from "../../src/index.ts";
import { cancellable } from "../../src/fencing/renewal-cancellation.ts";

const place = useWorkplace();

/** Every wait is over at the next turn. */
const HASTY_CLOCK: Clock = {
  ...nodeClock,
  at: (_deadlineMs, action) => nodeClock.at(nodeClock.now(), action),
};

test("who gives up a renewal at once gets an answer, and the volume is as it was", async () => {
  const url = await place.volume("given-up.hf", 16n << 20n);
  const before = await digestOf(url);
  const giving = new AbortController();

  const renewing = renewTerms(url, { signal: giving.signal });
  giving.abort();

  await expect(renewing).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  expect(await digestOf(url)).toBe(before);
});

test("a renewal that is given up at any request has renewed, or keeps nobody from it", async () => {
  const url = "memory:given-up?size=16M";
  const device = await openBlockDevice(url);
  await formatVolume(device, { label: "", votes: 1, termsMax: 3 }, nodeRandom);
  const renew = (signal: AbortSignal, onRequest: () => void = () => {}) => {
    const counted = deviceWith(device, {
      read: (offsetBytes, into) => {
        onRequest();
        return device.read(offsetBytes, into);
      },
      write: (offsetBytes, bytes, options) => {
        onRequest();
        return device.write(offsetBytes, bytes, options);
      },
    });
    return renewVolume({
      ...cancellable({ device: counted, clock: HASTY_CLOCK }, signal),
      rid: nodeRandom.u64() | 1n,
      processes: nodeProcesses,
      fenced: new Set(),
      signal,
    });
  };
  const outcomes = new Set<string>();

  for (let last = 1, isOver = false; !isOver; last += 1) {
    const { generation } = (await readSuper(device, VOLUME_FORMAT_HASH)).superBlock;
    const giving = new AbortController();
    let count = 0;
    const outcome = await renew(giving.signal, () => {
      count += 1;
      if (count === last) giving.abort();
    }).then(
      () => "renewed",
      (error: unknown) => (error instanceof CancelledError ? "cancelled" : String(error)),
    );
    outcomes.add(outcome);
    isOver = count < last;
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH);
    expect(superBlock.generation).toBe(generation + (outcome === "renewed" ? 1 : 0));
    // Nobody holds a ticket.
    await renew(new AbortController().signal);
  }

  expect([...outcomes]).toEqual(["cancelled", "renewed"]);
  await device.close();
  removeMemoryDevice("given-up");
});
