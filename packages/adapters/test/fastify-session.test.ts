/* @fastify/session with its real package. */
import fastifyCookie from "@fastify/cookie";
import fastifySession from "@fastify/session";
import fastify from "fastify";
import { expect, onTestFinished, test } from "vitest";
import { HoldfastStore as ExpressStore } from "../src/express-session.ts";
import { HoldfastStore } from "../src/fastify-session.ts";
import { openHere } from "@holdfast/database/test/stage";
import { closedLater } from "./stage.ts";

declare module "fastify" {
  interface Session {
    user?: string;
  }
}

async function appWith(store: fastifySession.SessionStore) {
  const app = fastify();
  onTestFinished(() => app.close());
  const slow = { arrive: (): void => {}, leave: (): void => {} };
  await app.register(fastifyCookie);
  await app.register(fastifySession, {
    secret: "s".repeat(32),
    store,
    saveUninitialized: false,
    cookie: { secure: false },
  });
  app.get("/login", async (request) => (request.session.user = "ada"));
  app.get("/extra", async ({ session }) => {
    Object.assign(session, { user: "grace", challenge: Buffer.from("a") });
    return "welcome";
  });
  app.get("/long", async ({ session }) => void (session.user = "x".repeat(10_000)));
  app.get("/me", async (request) => request.session.user ?? "nobody");
  app.get("/logout", async (request) => request.session.destroy().then(() => "bye"));
  app.get("/regenerate", async (request) => request.session.regenerate().then(() => "new"));
  app.get("/slow", async (request) => {
    await new Promise<void>((resolve) => ((slow.leave = resolve), slow.arrive()));
    return (request.session.user = "revived");
  });
  app.get("/forget", async (request) => delete request.session.user);
  app.get("/idle", () => new Promise((resolve) => ((slow.leave = () => resolve("idle")), slow.arrive())));
  app.get("/rename", async ({ session }) => {
    const saved = session.save();
    session.user = "grace";
    return await saved.then(() => "renamed");
  });
  const { headers } = await app.inject("/login");
  const cookie = String(headers["set-cookie"]).split(";")[0];
  return { slow, get: async (url: string) => (await app.inject({ url, headers: { cookie } })).body };
}

test.each([
  ["holdfast/fastify-session", HoldfastStore],
  ["holdfast/express-session", ExpressStore],
])("the store of %s keeps a login until its end", async (_name, Store) => {
  const time = { nowMs: Date.now() };
  const db = await openHere(":memory:", { clock: () => time.nowMs });
  const { get } = await appWith(closedLater(new Store(db, { ttlMs: 1000 })) as HoldfastStore);

  const seen = [];
  for (const stepMs of [900, 900, 1000]) {
    time.nowMs += stepMs;
    seen.push(await get("/me"));
  }

  expect(seen).toEqual(["ada", "ada", "nobody"]);
});

test.each(["/logout", "/regenerate"])("a request under way does not undo %s", async (url) => {
  const { get, slow } = await appWith(closedLater(new HoldfastStore(":memory:")));
  const arrived = new Promise<void>((resolve) => (slow.arrive = resolve));
  const late = get("/slow");
  await arrived;

  await get(url);
  slow.leave();
  await late;

  expect(await get("/me")).toBe("nobody");
});

test.each([
  ["holdfast/fastify-session", HoldfastStore],
  ["holdfast/express-session", ExpressStore],
])("with %s, a slow request that changes nothing does not undo a logout", async (_name, Store) => {
  const { get, slow } = await appWith(closedLater(new Store(":memory:")) as HoldfastStore);
  const arrived = new Promise<void>((resolve) => (slow.arrive = resolve));
  const late = get("/idle");
  await arrived;

  await get("/forget");
  slow.leave();
  await late;

  expect(await get("/me")).toBe("nobody");
});

test("a change that is made while a save is in flight is stored", async () => {
  const { get } = await appWith(closedLater(new HoldfastStore(":memory:")));

  await get("/rename");

  expect(await get("/me")).toBe("grace");
});

test("a session with a field that JSON would lose, or that cannot be saved, is answered with an error", async () => {
  const db = await openHere(":memory:");
  await db.dataset("fastify-session", { limitBytes: 4096 });
  const { get } = await appWith(closedLater(new HoldfastStore(db)));

  expect(JSON.parse(await get("/extra"))).toMatchObject({
    statusCode: 500,
    message: expect.stringContaining("session.challenge"),
  });
  expect(await get("/me")).toBe("ada");
  expect(JSON.parse(await get("/long"))).toMatchObject({ statusCode: 500 });
});
