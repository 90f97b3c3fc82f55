/* An unknown or a greedy client, in a process of its own. */
import { setTimeout as sleep } from "node:timers/promises";
import { connect, HoldfastError, makeClientKey, type RemoteVolume } from "holdfast";
import { say } from "../parent.ts";
import type { Order } from "./orders.ts";

process.on("message", (line: string) => {
  // Our own parent says it.
  void obey(JSON.parse(line) as Order).then((outcomes) => say(JSON.stringify(outcomes)));
});
say("ready");

async function obey({ address, keys, habit, durationMs }: Order): Promise<Record<string, number>> {
  const volume = await connect(address, { key: keys.greedy });
  const opened: RemoteVolume[] = [volume];
  const main = await volume.dataset();
  const habits: Record<Order["habit"], readonly [number, (loop: number) => Promise<unknown>]> = {
    unknown: [8, () => connect(address, { key: makeClientKey("stranger") })],
    connections: [8, async () => opened.push(await connect(address, { key: keys.greedy }))],
    gets: [10_000, () => main.get("item/1")],
    puts: [10_000, (loop) => main.put(`greedy/${loop}`, "v".repeat(100))],
    scans: [64, () => drain(main.pages({ prefix: "item/" }))],
    long: [200, () => main.get("long")],
    deaf: [200, () => main.get("long")],
  };
  const [loopsCount, call] = habits[habit];
  const untilMs = performance.now() + durationMs;
  const outcomes: Record<string, number> = {};
  const loops = Array.from({ length: loopsCount }, async (_, loop) => {
    while (performance.now() < untilMs) {
      const outcome = await call(loop).then(() => "done", codeOf);
      if (performance.now() < untilMs) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    }
  });
  await sleep(1);
  if (habit === "deaf") Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
  await sleep(Math.max(0, untilMs - performance.now()));
  await volume.close();
  await Promise.all(loops);
  await Promise.all(opened.map((each) => each.close()));
  return outcomes;
}

async function drain(pages: AsyncIterator<unknown>): Promise<void> {
  while ((await pages.next()).done !== true);
}

function codeOf(error: unknown): string {
  if (error instanceof HoldfastError) return error.code;
  throw error;
}
