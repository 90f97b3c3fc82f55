/* What a client sends again when an answer does not come. */
import { expect, test } from "vitest";
import { RemoteWorld, textOf } from "./remote-world.ts";

const UNKNOWN = { code: "ERR_HOLDFAST_OUTCOME_UNKNOWN" };

test("an unanswered read is repeated through the next member", async () => {
  const { world, main } = await connected();
  await world.finish(main.put("key", "value"));

  world.first.network.isSilent = true;

  expect(textOf(await world.finish(main.get("key")))).toBe("value");
  expect(world.other.service.clientsCount).toBe(1);
});

test("a write that never reached its member has an unknown outcome, and is not repeated", async () => {
  const { world, main } = await connected();

  world.first.network.isSilent = true;

  await expect(world.finish(main.put("key", "value"))).rejects.toMatchObject(UNKNOWN);
  expect(await world.finish(main.get("key"))).toBeUndefined();
});

test("a write whose answer is lost does not overwrite a later write", async () => {
  const { world, main } = await connected();
  const outcome = main.put("key", "earlier").catch((error: unknown) => error);
  await world.ports.clock.advance(0);

  world.first.network.isSilent = true;
  await world.ports.clock.advance(100);
  expect(await world.stored("key")).toBe("earlier");
  await world.finish(world.other.member.dataset().then((direct) => direct.put("key", "later")));

  expect(await world.finish(outcome)).toMatchObject(UNKNOWN);
  expect(textOf(await world.finish(main.get("key")))).toBe("later");
});

test("a write outlasts a broken connection if its session resumes", async () => {
  const { world, main } = await connected();
  const writing = main.put("key", "value");
  await world.ports.clock.advance(0);

  world.first.network.cut();
  await world.finish(writing);

  expect(await world.stored("key")).toBe("value");
  expect(world.other.service.clientsCount).toBe(0);
});

test("a write that is called between two sessions goes to the next member", async () => {
  const { world, main } = await connected();
  world.first.network.isSilent = world.other.network.isSilent = true;
  await world.until(() => world.other.network.dialsCount > 0);

  const writing = main.put("key", "value");
  world.other.network.isSilent = false;
  await world.finish(writing);

  expect(await world.stored("key")).toBe("value");
});

async function connected() {
  const world = await RemoteWorld.start();
  const client = await world.connect({ connectTimeoutMs: 50_000 });
  return { world, main: await world.finish(client.dataset()) };
}
