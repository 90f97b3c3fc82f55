/*
 * After the fail-over of cachefiles: a reader's requests outlive the process that fetches for it, and its successor takes them over.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { Actor } from "../actor.ts";
import { Origin } from "../origin.ts";
import type { Stage } from "../stage.ts";

const HEAD_BYTES = 4096;

/** Plays the scene. */
export async function onDemand(stage: Stage): Promise<void> {
  const file = randomBytes(8 * 1024 ** 2);
  const origin = new Origin(file);
  const cache = { origin: await origin.listen(stage.signal), maxAgeMs: Infinity };
  const sentBytes = (): number => origin.requests.reduce((sum, request) => sum + request.sentBytes, 0);
  const path = await stage.volume("cache.hf");
  const startFiller = async (name: string): Promise<Actor> => {
    const filler = await stage.member(path, { name, listen: false });
    await filler.call("openStore", "images", cache);
    await filler.call("startFilling");
    return filler;
  };
  const ada = await stage.member(path, { name: "ada" });
  const bob = await startFiller("bob");
  await ada.call("openStore", "images", { fetch: false });
  assert.equal(sentBytes(), 0);
  stage.tell("origin", `${cache.origin}disk.img has ${file.length} bytes; ada only reads, and bob fetches`);

  assert(file.subarray(0, HEAD_BYTES).equals(await ada.call("readObject", "disk.img", { end: HEAD_BYTES })));
  assert(sentBytes() < file.length / 4);
  stage.tell("on demand", `ada reads the first ${HEAD_BYTES} bytes; the origin sends only ${sentBytes()}`);

  const replaceFiller = async (): Promise<void> => {
    const stalled = await stage.until(() => origin.requests.find(({ isStalled }) => isStalled), Boolean);
    await bob.child.stop("SIGKILL");
    stage.tell(
      "kill",
      `ada reads all of it; SIGKILL to bob halfway through the range from byte ${stalled?.start}`,
    );
    await stage.until(
      () => ada.call("cacheStatus"),
      ({ fillersCount, waitingCount }) => fillersCount === 0 && waitingCount > 0,
    );
    stage.tell("wait", "no process can fetch; the server keeps ada's read waiting");
    origin.requests.length = 0;
    origin.isStalling = false;
    await startFiller("eve");
  };
  origin.isStalling = true;
  const [bytes] = await Promise.all([ada.call("readObject", "disk.img"), replaceFiller()]);
  assert(file.equals(bytes));
  assert(origin.requests.every(({ start }) => start >= HEAD_BYTES));
  stage.tell(
    "fail-over",
    `eve starts and fetches the missing ${sentBytes()} bytes; the same read returns the right content`,
  );

  origin.requests.length = 0;
  assert(file.equals(await ada.call("readObject", "disk.img")));
  assert.equal(origin.requests.length, 0);
  stage.tell("cached", "a second read fetches nothing");
}
