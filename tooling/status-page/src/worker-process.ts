/* A process of a small shop. Its load rises and falls, and it works until it is killed. */
import { randomBytes, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { openVolume } from "holdfast";

const [name = "", place = "0"] = process.argv.slice(2);
const volume = await openVolume("shop.hf", { name, listen: false });
const [orders, sessions, products] = await Promise.all([
  volume.dataset("orders"),
  volume.dataset("sessions"),
  volume.dataset(),
]);
const images = await volume.objects("images", {
  origin: `file://${process.cwd()}/origin/`,
  limitBytes: 64 << 20,
});

await Promise.all([
  repeat(30, () => sessions.put(`${place}/${randomInt(500)}`, randomBytes(2000))),
  repeat(20, () => sessions.getMany(Array.from({ length: 30 }, () => `${place}/${randomInt(500)}`))),
  repeat(100, () => products.get(`product/${randomInt(20_000)}`)),
  repeat(200, () => drain(products.pages({ from: `product/${randomInt(20_000)}`, limit: 20 }))),
  repeat(120, () =>
    orders.transaction(async (transaction) => {
      const key = `${place}/${randomInt(10_000)}`;
      if ((await transaction.get(key)) === undefined) transaction.put(key, randomBytes(16_000));
    }),
  ),
  repeat(100, () => hold(`cart/${randomInt(4)}`, 80)),
  repeat(10, () => hold("invoice-run", 4000)),
  repeat(2000, () => images.read(`${randomInt(24)}.jpg`)),
]);

async function repeat(everyMs: number, work: () => Promise<unknown>): Promise<never> {
  for (;;) {
    await work();
    await sleep(everyMs * (1.5 + Math.sin(Date.now() / 3000 + Number(place) + everyMs)));
  }
}

async function hold(lockName: string, forMs: number): Promise<void> {
  const lock = await volume.lock(lockName);
  await sleep(forMs);
  await lock.release();
}

async function drain(parts: AsyncIterable<{ readonly length: number }>): Promise<number> {
  let length = 0;
  for await (const part of parts) length += part.length;
  return length;
}
