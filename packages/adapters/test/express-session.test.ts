import express from "express";
import { newFolder } from "@holdfast/workplace";
import session, { type CookieOptions, MemoryStore, type SessionData, type Store } from "express-session";
import { describe, expect, test } from "vitest";
import DefaultStore, { HoldfastStore } from "../src/express-session.ts";
import { all, openHere } from "@holdfast/database/test/stage";
import { closedLater, imported, serve, startWorker } from "./stage.ts";

declare module "express-session" {
  interface SessionData {
    count?: number;
  }
}

const HOUR_MS = 3_600_000;
const MONTH_MS = 720 * HOUR_MS;

/** A browser with one cookie. */
function browser(): (url: string) => Promise<unknown> {
  let cookie = "";
  return async (url) => {
    const response = await fetch(url, { headers: { cookie } });
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    return await response.json();
  };
}

/** A request for "/slow" changes nothing, and lasts as long as `meanwhile`. */
function shop(
  store: Store,
  cookie: CookieOptions,
  meanwhile?: () => Promise<unknown>,
  { resave } = { resave: false },
): Promise<string> {
  const app = express().use(session({ secret: "test", resave, saveUninitialized: false, cookie, store }));
  app.get("/read", ({ session }, response) => void response.json(session.count ?? null));
  app.get(
    "/count",
    ({ session }, response) => void response.json((session.count = (session.count ?? 0) + 1)),
  );
  app.get("/logout", ({ session }, response) => void session.destroy(() => response.json("out")));
  app.get("/forget", ({ session }, response) => void response.json(delete session.count));
  app.get("/there-and-back", ({ session }, response) => {
    const [{ count = 0 }, { originalMaxAge }] = [session, session.cookie];
    [session.count, session.cookie.maxAge] = [99, MONTH_MS];
    session.save(() => {
      [session.count, session.cookie.maxAge] = [count, originalMaxAge ?? 0];
      response.json("back");
    });
  });
  app.get("/renew", ({ session }, response) => void session.regenerate(() => response.json("new")));
  app.get("/remember", ({ session }, response) => void response.json((session.cookie.maxAge = MONTH_MS)));
  app.get("/days", ({ session }, response) => {
    response.json(Math.round((session.cookie.originalMaxAge ?? 0) / (24 * HOUR_MS)));
  });
  app.get("/slow", (_request, response, next) => void meanwhile?.().then(() => response.json("slow"), next));
  return serve(app);
}

function endingAt(expires: Date | string | null): SessionData {
  return { cookie: { originalMaxAge: HOUR_MS, expires: expires as Date }, count: 1 };
}

/** "/login" stores `extra` beside the user. */
function loginWith(store: Store, extra: unknown): Promise<string> {
  const app = express().use(session({ secret: "test", resave: false, saveUninitialized: false, store }));
  app.get("/login", (request, response) => {
    Object.assign(request.session, { user: "ada", extra });
    if (request.query["save"] === undefined) response.json("welcome");
    else request.session.save((error) => response.json(error ? `try again: ${error.message}` : "welcome"));
  });
  app.get(
    "/me",
    (request, response) =>
      void response.json(["user", "extra"].map((name) => Reflect.get(request.session, name))),
  );
  return serve(app);
}

describe("holdfast/express-session", () => {
  test.for(
    [Buffer.from("a"), Number.NaN, new Map([[1, 2]]), new Set([1]), [undefined]].map((lost) => ({ lost })),
  )(
    "a login with a field that JSON would lose is refused with its path, and not answered as a success: $lost",
    async ({ lost }) => {
      const url = await loginWith(closedLater(new HoldfastStore(":memory:")), { lost });

      await expect(fetch(`${url}/login`)).rejects.toThrow("fetch failed");
      expect(await browser()(`${url}/login?save`)).toMatch(/^try again: .*session\.extra\.lost/);
    },
  );

  test("a date in a session comes back as text", async () => {
    const [url, visit] = [
      await loginWith(closedLater(new HoldfastStore(":memory:")), new Date(0)),
      browser(),
    ];

    await visit(`${url}/login`);

    expect(await visit(`${url}/me`)).toEqual(["ada", "1970-01-01T00:00:00.000Z"]);
  });

  test("a login that cannot be saved is not answered as a success, and a program that saves it may answer itself", async () => {
    const db = await openHere(":memory:");
    await db.dataset("express-session", { limitBytes: 4096 });
    const url = await loginWith(closedLater(new HoldfastStore(db)), "x".repeat(10_000));

    await expect(fetch(`${url}/login`)).rejects.toThrow("fetch failed");
    expect(await browser()(`${url}/login?save`)).toMatch(/^try again/);
  });

  test.each([{}, { maxAge: HOUR_MS }])(
    "answers as the built-in store does, with the cookie %j",
    async (cookie) => {
      const paths = "read count count read days remember days renew read count logout read count".split(" ");
      const answersOf = async (store: Store): Promise<unknown[]> => {
        const [url, visit, answers] = [await shop(store, cookie), browser(), [] as unknown[]];
        for (const path of paths) answers.push(await visit(`${url}/${path}`));
        return [
          ...answers,
          await new Promise((resolve) => store.length?.((_error, count) => resolve(count))),
        ];
      };

      const answers = await answersOf(closedLater(new DefaultStore(":memory:")));

      expect(answers).toEqual(await answersOf(new MemoryStore()));
      expect(answers).toEqual([null, 1, 2, 2, 0, MONTH_MS, 30, "new", null, 1, "out", null, 1, 1]);
    },
  );

  test("a login holds in three processes, and after one is killed", async () => {
    const folder = await newFolder();
    const text = `const { HoldfastStore } = ${imported("holdfast/express-session")};
      app.use(${imported("express-session")}.default({ secret: "test", resave: false, saveUninitialized: false, store: new HoldfastStore(folder) }));
      app.get("/", ({ session }, response) => response.json(session.count = (session.count ?? 0) + 1));`;
    const start = (): ReturnType<typeof startWorker> => startWorker(folder, text);
    const [first, visit] = [await start(), browser()];
    expect(await visit(first.url)).toBe(1);
    const others = await Promise.all([start(), start()]);

    for (let round = 0; round < 5; round += 1) for (const { url } of [...others, first]) await visit(url);
    first.program.child.kill("SIGKILL");

    expect([await visit(others[0].url), await visit(others[1].url)]).toEqual([17, 18]);
  });

  test.each([
    ["count", "read", 2],
    ["logout", "read", null],
    ["remember", "days", 30],
  ])("a slow request that changes nothing does not undo /%s", async (change, look, expected) => {
    const store = closedLater(new HoldfastStore(":memory:", { touchAfterMs: 0 }));
    const visit = browser();
    const url: string = await shop(store, { maxAge: HOUR_MS }, () => visit(`${url}/${change}`));
    await visit(`${url}/count`);

    await visit(`${url}/slow`);

    expect(await visit(`${url}/${look}`)).toBe(expected);
  });

  test("a slow request does not undo /remember when the middleware has shortened its maxAge by a moment", async () => {
    const store = closedLater(new HoldfastStore(":memory:", { touchAfterMs: 0 }));
    const lasting = (originalMaxAge: number) => ({
      cookie: { originalMaxAge, expires: new Date(Date.now() + originalMaxAge) },
    });
    await store.set("a", lasting(HOUR_MS));
    const slow = store.createSession({ sessionID: "a" } as never, (await store.get("a")) as never);
    await store.touch("a", lasting(720 * HOUR_MS));

    // The middleware computes it anew from two readings of the clock.
    slow.cookie.originalMaxAge = HOUR_MS - 3;
    await store.touch("a", slow);

    expect((await store.get("a"))?.cookie.originalMaxAge).toBe(720 * HOUR_MS);
  });

  test("a request that changes nothing writes only when the end has moved by the margin", async () => {
    const db = await openHere(":memory:");
    const [store, items] = [new HoldfastStore(db), await db.dataset("express-session")];
    const endMs = Date.now() + HOUR_MS;
    const endAfterTouch = async (laterMs: number): Promise<unknown> => {
      await store.touch("a", endingAt(new Date(endMs + laterMs)));
      return (await all(items.scan()))[0]?.expiresAtMs;
    };
    await store.set("a", endingAt(new Date(endMs)));

    expect(await endAfterTouch(59_000)).toBe(endMs);
    expect(await endAfterTouch(61_000)).toBe(endMs + 61_000);
    expect(await endAfterTouch(0)).toBe(endMs + 61_000);
    expect((await store.get("a"))?.cookie.expires).toBe(new Date(endMs + 61_000).toISOString());
  });

  test("the margin of a short session is a tenth of its life", async () => {
    const store = closedLater(new HoldfastStore(":memory:"));
    const endMs = Date.now() + 300_000;
    await store.set("a", endingAt(new Date(endMs)));

    await store.touch("a", endingAt(new Date(endMs + 40_000)));

    expect((await store.get("a"))?.cookie.expires).toBe(new Date(endMs + 40_000).toISOString());
  });

  test("a session ends with its cookie, whether that has a date or its text, and otherwise after ttlMs", async () => {
    const db = await openHere(":memory:");
    const store = new HoldfastStore({ db, ttlMs: MONTH_MS });
    const end = new Date(Date.now() + HOUR_MS);

    for (const [id, expires] of [end, end.toISOString(), null, "soon", new Date(-1)].entries())
      await store.set(String(id), endingAt(expires));

    const ends = (await all((await db.dataset("express-session")).scan())).map(
      ({ expiresAtMs = 0 }) => expiresAtMs,
    );
    expect(ends.slice(0, 2)).toEqual([end.getTime(), end.getTime()]);
    expect(ends.slice(2).map((ms) => Math.round((ms - Date.now()) / HOUR_MS))).toEqual([720, 720]);
    expect(await store.get("4")).toBeNull();
  });

  test("all, length and clear cover one prefix, and ids of any length", async () => {
    const db = await openHere(":memory:");
    const [shop, blog] = [new HoldfastStore(db), new HoldfastStore(db, { prefix: "sess2" })];
    const id = "i".repeat(2000);
    await Promise.all([shop.set(id, endingAt(null)), blog.set("b", endingAt(null))]);

    expect(await shop.all()).toEqual([{ ...endingAt(null), id }]);
    await shop.clear();
    expect([await shop.length(), await blog.length()]).toEqual([0, 1]);
  });

  test("a failure reaches the callback", async () => {
    const store = closedLater(new HoldfastStore(":memory:"));
    const unfit = { ...endingAt(null), count: 1n as unknown as number };

    expect(await new Promise((resolve) => void store.set("a", unfit, resolve))).toBeInstanceOf(TypeError);
  });
});

test("a request that sets maxAge to 0 ends a session whose cookie had no expiry", async () => {
  const store = closedLater(new HoldfastStore(":memory:"));
  await store.set("ada", { cookie: { originalMaxAge: null, expires: null } });

  await store.touch("ada", { cookie: { originalMaxAge: 0, expires: new Date() } });

  expect(await store.get("ada")).toBeNull();
});

test.each([
  ["forget", "read", null],
  ["count", "read", 2],
  ["remember", "days", 30],
])("with resave, a slow request that changes nothing does not undo /%s", async (change, look, expected) => {
  const store = closedLater(new HoldfastStore(":memory:", { touchAfterMs: 0 }));
  const visit = browser();
  const url: string = await shop(store, { maxAge: HOUR_MS }, () => visit(`${url}/${change}`), {
    resave: true,
  });
  await visit(`${url}/count`);

  await visit(`${url}/slow`);

  expect(await visit(`${url}/${look}`)).toBe(expected);
});

test("a request that saves a change and then takes it back stores what it has loaded", async () => {
  const [url, visit] = [
    await shop(closedLater(new HoldfastStore(":memory:")), { maxAge: HOUR_MS }),
    browser(),
  ];
  await visit(`${url}/count`);

  await visit(`${url}/there-and-back`);

  expect([await visit(`${url}/read`), await visit(`${url}/days`)]).toEqual([1, 0]);
});
