/* What frameworks do without waiting. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import express from "express";
import session from "express-session";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { HoldfastStore } from "../src/express-session.ts";
import { KEYV_VERSIONS } from "./keyv-versions.ts";
import { openHere } from "@holdfast/database/test/stage";
import { closedLater, imported, serve, startWorker } from "./stage.ts";

/** Resolves with the head of the answer, as a browser that follows a redirect does. */
async function headOf(url: string, cookie: string = ""): Promise<{ user: unknown; cookie: string }> {
  const [response] = (await once(get(url, { headers: { cookie }, agent: false }), "response")) as [
    IncomingMessage,
  ];
  response.resume();
  return {
    user: response.headers["x-user"],
    cookie: response.headers["set-cookie"]?.[0]?.split(";")[0] ?? cookie,
  };
}

test("a redirect to another worker finds its login, and its logout", async () => {
  const folder = await newFolder();
  const text = `const { HoldfastStore } = ${imported("holdfast/express-session")};
    app.use(${imported("express-session")}.default({ secret: "test", resave: false, saveUninitialized: false, store: new HoldfastStore(folder) }));
    app.get("/", ({ session }, response) => response.set("x-user", session.user ?? "nobody").end());
    app.get("/login", ({ session }, response) => { session.user = "ada"; response.redirect("/"); });
    app.get("/save", ({ session }, response) => { session.user = "ada"; session.save(); response.redirect("/"); });
    app.get("/logout", ({ session }, response) => { session.destroy(); response.redirect("/"); });`;
  const workers = [await startWorker(folder, text), await startWorker(folder, text)];

  for (let round = 0; round < 20; round += 1) {
    const [one, other] = (round % 2 === 0 ? workers : workers.toReversed()).map(({ url }) => url);
    const { cookie } = await headOf(`${one}/${round < 10 ? "login" : "save"}`);
    expect((await headOf(`${other}/`, cookie)).user).toBe("ada");
    await headOf(`${one}/logout`, cookie);
    expect((await headOf(`${other}/`, cookie)).user).toBe("nobody");
  }
});

test("a request that changes its session does not undo a logout beside it", async () => {
  const store = closedLater(new HoldfastStore(":memory:"));
  const app = express().use(session({ secret: "test", resave: false, saveUninitialized: false, store }));
  app.get(
    "/login",
    (request, response) => void response.json(Object.assign(request.session, { user: "ada" }).user),
  );
  app.get("/logout", (request, response) => void request.session.destroy(() => response.end()));
  app.get("/slow", (request, response, next) => {
    Object.assign(request.session, { visits: 1 });
    headOf(`${url}/logout`, request.headers.cookie).then(() => response.end(), next);
  });
  const url = await serve(app);

  await headOf(`${url}/slow`, (await headOf(`${url}/login`)).cookie);

  expect(await store.length()).toBe(0);
});

test.for(KEYV_VERSIONS)(
  "an entry of Keyv $version does not survive its deletion, also while its stores open",
  async ({ createKeyv }) => {
    const folder = await newFolder();
    // Without patient times: the calls must come while the stores open the folder themselves.
    const [one, other] = [createKeyv(folder), createKeyv(folder)];
    onTestFinished(async () => void (await Promise.all([one.disconnect(), other.disconnect()])));

    for (const [writer, deleter] of [
      [other, one],
      [one, other],
      [one, one],
    ] as const) {
      const [, wasThere, isThere] = await Promise.all([
        writer.store.set("page", "old"),
        deleter.store.delete("page"),
        writer.store.has("page"),
      ]);
      expect([wasThere, isThere]).toEqual([true, false]);
    }
  },
);

test.for(KEYV_VERSIONS)(
  "no call of createKeyv with Keyv $version overtakes a set that was not awaited",
  async ({ createKeyv }) => {
    const folder = await newFolder();
    // Without patient times: the store must open and close the folder itself.
    const cache = createKeyv(folder);

    const calls = [
      cache.set("cleared", 1),
      cache.clear(),
      cache.set("read", 1),
      cache.get("read"),
      cache.has("read"),
      cache.set("deleted", 1),
      cache.delete("deleted"),
      cache.setMany([{ key: "many", value: 1 }]),
      cache.set("many", 2),
      cache.delete("last"),
      cache.set("last", 3),
      cache.disconnect(),
    ];

    expect((await Promise.all(calls)).slice(3, 5)).toEqual([1, true]);
    const next = createKeyv(await openHere(folder));
    expect(await next.getMany(["cleared", "deleted", "many", "last"])).toEqual([undefined, undefined, 2, 3]);
  },
);
