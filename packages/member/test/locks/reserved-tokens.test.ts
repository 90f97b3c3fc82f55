import type { TokenRange } from "@holdfast/lock-protocol";
import { expect, test } from "vitest";
import { NamedWorld } from "./named-world.ts";

/** A server whose reservations the test answers. */
function reserving(): { world: NamedWorld; asked: PromiseWithResolvers<TokenRange | undefined>[] } {
  const asked: PromiseWithResolvers<TokenRange | undefined>[] = [];
  const reserveTokens = (): Promise<TokenRange | undefined> => {
    const answer = Promise.withResolvers<TokenRange | undefined>();
    asked.push(answer);
    return answer.promise;
  };
  return { world: new NamedWorld({ reserveTokens }), asked };
}

test("a server that no client asks reserves no tokens", async () => {
  const { world, asked } = reserving();

  await world.clock.advance(1000);

  expect(asked).toEqual([]);
});

test("when its tokens run out, acquisitions keep their order and wait for the next ones", async () => {
  const { world, asked } = reserving();
  const { locks } = world.client("a");
  const acquisitions = [1, 2, 3].map(() => locks.lock("x", { mode: "shared" }));
  const tried = Promise.all([locks.tryLock("x"), locks.tryLock("free")]);
  await world.clock.advance(10);

  asked[0]?.resolve({ first: 10n, end: 12n });
  expect(await world.after(10, Promise.race([Promise.all(acquisitions), tried]))).toBe("waits");
  asked[1]?.resolve({ first: 20n, end: 30n });

  expect((await Promise.all(acquisitions)).map(({ token }) => token)).toEqual([10n, 11n, 20n]);
  expect((await tried).map((lock) => lock?.token)).toEqual([undefined, 21n]);
});

test("a reservation that is not possible now is tried again", async () => {
  const { world, asked } = reserving();
  const acquisition = world.client("a").locks.lock("x");
  await world.clock.advance(10);

  asked[0]?.resolve(undefined);
  await world.clock.advance(200);
  asked[1]?.resolve({ first: 5n, end: 9n });

  expect(await world.after(10, acquisition)).toMatchObject({ token: 5n });
});

test("after renewTokens no token comes from a reservation that began before", async () => {
  const { world, asked } = reserving();
  const acquisition = world.client("a").locks.lock("x");
  await world.clock.advance(10);

  world.server?.renewTokens();
  asked[0]?.resolve({ first: 5n, end: 9n });
  asked[1]?.resolve({ first: 50n, end: 90n });

  expect(await world.after(10, acquisition)).toMatchObject({ token: 50n });
});
