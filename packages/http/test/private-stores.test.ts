/* Nothing is published unless it is named. */
import { beforeAll, expect, test } from "vitest";
import { createObjectHandler } from "../src/index.ts";
import { serve, useVolume } from "./site.ts";

const volume = useVolume();

beforeAll(async () => {
  await (await volume().objects("public")).put("9f3c/logo.svg", "<svg/>");
  await (await volume().objects("public")).put("site/", "index");
  await (await volume().objects("uploads")).put("passport.txt", "private");
});

test("a handler without names is refused, instead of giving private uploads", () => {
  expect(() => createObjectHandler(volume(), { list: true })).toThrow(/name the stores/);
});

test.for([
  [{ stores: ["public"] }, "/public"],
  [{ root: "public" }, ""],
] as const)("with %j, no answer shows a name that the client did not know", async ([names, base]) => {
  const site = await serve(volume(), { ...names, list: undefined });
  const paths = ["", "?list=json", "9f3c/", "9f3c/?list", "9f3c/?list&cached", "none/", "9f3c", "none"];

  for (const accept of ["text/html", "application/json"])
    for (const path of [
      "/",
      "/?list=json",
      "/uploads/passport.txt",
      ...paths.map((rest) => `${base}/${rest}`),
    ])
      expect({ path, ...(await site.ask(path, { headers: { accept } })) }).toMatchObject({
        path,
        status: 404,
        text: expect.not.stringMatching(/9f3c|logo|public|uploads|private/),
      });

  expect((await site.ask(`${base}/9f3c/`)).text).toBe((await site.ask(`${base}/none/`)).text);
  expect((await site.ask(`${base}/9f3c/logo.svg`)).text).toBe("<svg/>");
  expect((await site.ask(`${base}/site/`)).text).toBe("index");
});
