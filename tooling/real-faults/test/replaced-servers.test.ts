import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, onTestFinished, test } from "vitest";
import { hasNbdkit, hasQemuNbd, NbdFront, placeOnLoopback } from "../src/index.ts";
import { freshVolume, startCrew, startDisk } from "./stage.ts";

const SEED = Number(process.env["SEED"] ?? 1);

// Skipped where nbdkit or qemu-nbd is not installed (Debian: nbdkit, qemu-utils).
const testOnServers = hasNbdkit() && hasQemuNbd() ? test : test.skip;

testOnServers(
  `when the NBD server is replaced under load, all members go on, and what the old one writes late destroys nothing (seed ${SEED})`,
  async () => {
    const random = new SeededRandom(SEED);
    const path = await freshVolume();
    let [disk, next] = [await startDisk(path), await startDisk(path)];
    const front = await NbdFront.start(disk.url);
    onTestFinished(() => front.stop());
    const crew = await startCrew([1, 2, 3].map(() => placeOnLoopback(front.url)));
    await crew.load();

    for (let replacement = 0; replacement < 4; replacement += 1) {
      // What is written from now on waits in front of the disk, behind the server that is told to end.
      await disk.pause();
      await sleep(random.u32() % 200);
      await front.replace(next.url);
      await crew.goOn(crew.members);
      await disk.resume();
      await crew.goOn(crew.members);
      [disk, next] = [next, disk];
    }

    expect(await crew.verdict()).toEqual([]);
    expect(crew.members.map(({ lostCode }) => lostCode)).toEqual([undefined, undefined, undefined]);
    // What stands in journals only is read by those who replay them.
    await crew.load();
    await crew.end();
    const after = crew.add(placeOnLoopback(front.url));
    await after.joined();
    expect(await crew.verdict(after)).toEqual([]);
  },
);
