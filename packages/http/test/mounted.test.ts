/* Handlers below a path of an Express app, which removes that path from the request. */
import { SILENT_LOGGER } from "@holdfast/environment";
import express, { type Express } from "express";
import { expect, onTestFinished, test } from "vitest";
import { listenHttp } from "../src/listener.ts";
import { createObjectHandler, createStatusHandler } from "../src/index.ts";
import { useVolume } from "./site.ts";

const volume = useVolume();

async function urlOf(app: Express): Promise<string> {
  const listener = await listenHttp({ host: "127.0.0.1", port: 0 }, app, SILENT_LOGGER);
  onTestFinished(() => listener.close(0));
  return listener.url.replace(/\/$/, "");
}

test.for([
  ["/x", "/x", "/x"],
  ["/x", "/x/", "/x"],
  ["/x", "", "/x"],
  ["/", "/x", "/x"],
  ["/admin/x", "/x", "/admin/x"],
  ["/admin", "/admin/x", "/admin/x"],
  ["/admin", "/x", "/admin/x"],
  ["/x", "/x", "/x/x"],
  ["/metrics", "/metrics", "/metrics"],
] as const)(
  "a status handler at %s with the basePath %j answers below %s",
  async ([mount, basePath, path]) => {
    const url = await urlOf(express().use(mount, createStatusHandler(volume(), { basePath })));
    const ask = async (rest: string): Promise<string> => {
      const response = await fetch(`${url}${path}${rest}`);
      return `${response.status} ${(await response.text()).slice(0, 3)}`;
    };

    const answers = await Promise.all(
      ["", "/", "?a=/b", "/readyz", "/metrics", "/other", "/other/readyz"].map(ask),
    );

    expect(answers).toEqual(["200 <!d", "200 <!d", "200 <!d", "200 ok\n", "200 # H", "404 the", "404 the"]);
  },
);

test("a status handler with a basePath leaves the app's other routes alone", async () => {
  const app = express().use(createStatusHandler(volume(), { basePath: "/x" }));
  const url = await urlOf(app.all("/xy", (_, response) => void response.send("mine")));

  const answers = [await fetch(`${url}/xy`, { method: "POST" }), await fetch(`${url}/x/readyz`)];

  expect(await Promise.all(answers.map((answer) => answer.text()))).toEqual(["mine", "ok\n"]);
});

test.for([undefined, "files"])(
  "the links of a mounted object handler stay below its path (root %s)",
  async (root) => {
    await (await volume().objects("files")).put("a.txt", "text");
    const options = { root, stores: root === undefined ? ["files"] : undefined, list: true };
    const url = await urlOf(express().use("/app/x", createObjectHandler(volume(), options)));

    const listing = await fetch(`${url}/app/x`, { headers: { accept: "text/html" } });
    const [, href = ""] = /href="([^"]*(?:files\/|a\.txt))"/.exec(await listing.text()) ?? [];

    expect(new URL(href, listing.url).pathname).toBe(root === undefined ? "/app/x/files/" : "/app/x/a.txt");
  },
);

test("a mounted cache rewrites links to its own path", async () => {
  const origin: string = await urlOf(
    express().get("/page", (_, response) => void response.send(`<a href="${origin}/next">`)),
  );
  await volume().objects("web", { origin: `${origin}/` });
  const url = await urlOf(
    express().use("/:user", createObjectHandler(volume(), { stores: ["web"], rewriteLinks: true })),
  );

  const page = await fetch(`${url}/o'hara/web/page`);

  expect(await page.text()).toBe(`<a href="${url}/o%27hara/web/next">`);
});
