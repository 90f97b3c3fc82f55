import type { SessionData } from "express-session";
import { createStorage } from "unstorage";
import { expect, test } from "vitest";
import { HoldfastStore as LimitStore } from "../src/express-rate-limit.ts";
import { HoldfastStore as SessionStore } from "../src/express-session.ts";
import { KeyvHoldfast } from "../src/keyv.ts";
import driver from "../src/unstorage.ts";
import { openHere } from "@holdfast/database/test/stage";

test("adapters work on a database with another encoding, also from the body of a transaction", async () => {
  const db = await openHere(":memory:", { encoding: "structured" });
  const ended: SessionData = { cookie: { originalMaxAge: null, expires: new Date(1000) } };

  const found = await db.transaction(async () => {
    const [cache, sessions, limiter] = [new KeyvHoldfast(db), new SessionStore(db), new LimitStore(db)];
    const storage = createStorage({ driver: driver({ db }) });
    limiter.init({ windowMs: 3_600_000 });
    await Promise.all([cache.set("a", "1"), sessions.set("a", ended), storage.setItem("a", 2)]);
    const { totalHits } = await limiter.increment("a");
    return [await cache.get("a"), await sessions.length(), await storage.getItem("a"), totalHits];
  });

  expect(found).toEqual(["1", 0, 2, 1]);
});
