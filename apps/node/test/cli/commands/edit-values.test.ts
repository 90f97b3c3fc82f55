/* An operator corrects one field with `get`, an editor and `put`. */
import { openHere } from "@holdfast/database/test/stage";
import { SEED, shown as written, someValues } from "@holdfast/values/test/arbitraries";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";

const place = useWorkplace();

const LONG_ID = "1234567890123456789";
const TOKEN = { user: "ada", until: new Date("2020-01-01"), ids: new Set([BigInt(LONG_ID)]) };

const refusal = (text: string) => ({ code: 2, stderr: expect.stringContaining(text) });

describe.each(["dataset", "collection"])("in a %s", (kind) => {
  async function newStage(value: Record<string, unknown>) {
    const folder = await newFolder();
    const db = await openHere(folder);
    const items = kind === "dataset" ? await db.dataset("tokens") : await db.collection("tokens");
    await items.put("t", value);
    const where = [`--${kind}`, "tokens"];
    return {
      read: (): Promise<unknown> => items.get("t"),
      get: (...words: string[]) => place.succeed(["get", folder, "t", ...where, ...words]),
      put: (input: string, ...words: string[]) =>
        place.run(["put", folder, "t", "-", ...where, ...words], { input }),
    };
  }

  test("an edit of what get prints does not turn dates into text", async () => {
    const { read, get, put } = await newStage(TOKEN);
    const shown = await get();
    const edited = shown.replace("ada", "bob");

    expect(await put(edited)).toMatchObject(refusal('the type Date at "/until"'));
    expect(await put(edited, "--if-equals", shown)).toMatchObject(refusal("--drop-types"));
    expect(await read()).toStrictEqual(TOKEN);

    expect(await put(edited, "--drop-types")).toMatchObject({ code: 0 });
    expect(await read()).toEqual(JSON.parse(edited));
  });

  test(`any value comes back from get --json and put (seed ${SEED})`, async () => {
    const values = await someValues(200);
    const { read, get, put } = await newStage({ values, user: "before-the-edit" });

    expect(await put((await get("--json")).replace("before-the-edit", "after"))).toMatchObject({ code: 0 });

    expect(written(await read())).toBe(written({ values, user: "after" }));
  });

  test("an edit of what get --json prints keeps the types, and its condition holds once", async () => {
    const { read, get, put } = await newStage(TOKEN);
    const shown = await get("--json");
    const edited = shown.replace("ada", "bob").replace("2020", "2030");

    expect(await put(edited, "--if-equals", shown)).toMatchObject({ code: 0 });
    expect(await put(shown, "--if-equals", shown)).toMatchObject({ code: 7 });

    expect(await read()).toStrictEqual({ ...TOKEN, user: "bob", until: new Date("2030-01-01") });
  });

  test("an edit that does not fit its types is refused with the path", async () => {
    const { read, get, put } = await newStage(TOKEN);
    const shown = await get("--json");

    expect(await put(shown.replace("2020-01-01", "soon"))).toMatchObject(refusal('"/until"'));
    expect(await put(shown.replace('\\"ada\\"', LONG_ID))).toMatchObject(refusal(LONG_ID));
    expect(await put(`{"key":"t","value":{"id":${LONG_ID}},"holdfast:types":{}}`)).toMatchObject(
      refusal(LONG_ID),
    );
    expect(await put('{"key":"t","value":"{}"}', "--item")).toMatchObject(refusal("--drop-types"));
    expect(await read()).toStrictEqual(TOKEN);
  });

  test("what get --json prints for a plain value is not stored as that value", async () => {
    const { read, get, put } = await newStage({ user: "ada" });
    const shown = await get("--json");
    const edited = shown.replace("ada", "bob");

    expect(await put(edited)).toMatchObject(refusal("--item"));
    expect(await put('{"user":"bob"}', "--item")).toMatchObject(refusal("get --json"));
    expect(await put(edited, "--item", "--if-equals", shown)).toMatchObject({ code: 0 });
    expect(await read()).toEqual({ user: "bob" });

    expect(await put(edited, "--raw")).toMatchObject({ code: 0 });
    expect(await read()).toEqual(JSON.parse(edited));
  });

  test("a long id is not rounded, and a repeated field is not lost", async () => {
    const { read, put } = await newStage({ id: 1 });

    expect(await put(`{"id":${LONG_ID}}`)).toMatchObject(refusal(LONG_ID));
    expect(await put('{"id":2,"id":3}')).toMatchObject(refusal("more than once"));
    expect(await read()).toEqual({ id: 1 });
  });
});

test("a folder that no program has opened refuses a long id in a document, and takes a long token", async () => {
  const folder = await newFolder();
  await place.succeed(["init", folder]);

  expect(await place.run(["put", folder, "a", `{"id":${LONG_ID}}`])).toMatchObject(refusal("--raw"));
  await place.succeed(["put", folder, "a", `{"id":${LONG_ID}}`, "--raw"]);
  await place.succeed(["put", folder, "lock", LONG_ID]);
});

test("a dataset of bytes takes its items back, and stores any other JSON as it is", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "bytes" });
  const typed = '{"key":"a","value":"\\"1\\"","holdfast:types":{"":"bigint"}}';
  await db.put("a", Uint8Array.of(0xff, 0));

  await place.succeed(["put", folder, "b", await place.succeed(["get", folder, "a", "--json"]), "--item"]);
  await place.succeed(["put", folder, "c", typed]);

  expect(await place.run(["put", folder, "d", typed, "--item"])).toMatchObject(
    refusal('the encoding "bytes"'),
  );
  expect(await db.getMany(["b", "c"])).toEqual([Uint8Array.of(0xff, 0), new TextEncoder().encode(typed)]);
});
