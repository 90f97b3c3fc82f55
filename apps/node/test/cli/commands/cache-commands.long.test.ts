import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { startTestOrigin, type TestOrigin } from "@holdfast/test-origin";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, MemberProcess, useWorkplace, withGrowingWait } from "@holdfast/workplace";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { Volume } from "../../../src/index.ts";
import { runHere } from "../../run-here.ts";

const place = useWorkplace();
let url: string;
let volume: Volume;

beforeAll(async () => {
  url = await place.volume("caches.hf");
  volume = await openPatientVolume(url);
});
afterAll(() => volume.close());

async function createCache(store: string, ...flags: readonly string[]): Promise<TestOrigin> {
  const origin = await startTestOrigin({ a: "first", b: "second" });
  onTestFinished(() => origin.close());
  expect(await runHere(["cache", "create", url, store, "--origin", origin.url, ...flags])).toMatchObject({
    code: 0,
  });
  return origin;
}

test("warm goes on after a missing name, and what it fetched is read without the origin", async () => {
  const origin = await createCache("warmed", "--limit", "8M", "--max-age", "forever");

  const warm = await runHere(["cache", "warm", url, "warmed", "a", "missing", "b", "--json"]);
  await origin.close();

  expect(warm.code).toBe(3);
  expect(JSON.parse(warm.stdout)).toMatchObject({ objectsCount: 2, failedCount: 1, size: 11, bytes: 11 });
  expect(errorOf(warm).message).toContain("missing");
  expect((await runHere(["object", "get", url, "warmed", "b"])).stdout).toBe("second");
  expect(JSON.parse((await runHere(["cache", "status", url, "warmed", "--json"])).stdout)).toMatchObject({
    origin: origin.url,
    objectsCount: 2,
    limitBytes: 8 << 20,
    maxAgeMs: "forever",
  });
});

test("a directory is warmed by prefix, and stays when its cache is dropped", async () => {
  await mkdir(place.path("tree/inner"), { recursive: true });
  for (const name of ["inner/a", "inner/b", "outer"]) await writeFile(place.path(`tree/${name}`), name);
  await runHere(["cache", "create", url, "tree", "--origin", place.path("tree")]);

  expect((await runHere(["cache", "warm", url, "tree", "--prefix", "in", "--wait", "100"])).stdout).toMatch(
    /^warmed 2 objects/,
  );
  expect(await runHere(["cache", "drop", url, "tree"])).toMatchObject({ code: 0 });

  expect(await runHere(["cache", "status", url, "tree"])).toMatchObject({ code: 3 });
  expect(await readFile(place.path("tree/inner/a"), "utf8")).toBe("inner/a");
});

test("without the origin, list prints what the cache holds and fails, and warm takes no part for the whole", async () => {
  const origin = {
    async *read() {},
    describe: () => Promise.resolve({ size: 0, version: "1" }),
  };
  await (await volume.objects("partial", { origin })).warm("held");

  const list = await runHere(["object", "list", url, "partial"]);
  const warm = await withGrowingWait(1, "no origin", (seconds) =>
    runHere(["cache", "warm", url, "partial", "--prefix", "", "--wait", seconds]),
  );

  expect(list).toMatchObject({
    code: 4,
    stdout: expect.stringContaining("held"),
    stderr: expect.stringContaining("only what the cache holds"),
  });
  expect(warm).toMatchObject({ code: 4, stdout: "" });
});

// Other systems refuse to make a name that is not UTF-8.
test.runIf(process.platform === "linux")(
  "warm and list name what a directory holds and they leave out",
  async () => {
    await mkdir(place.path("model/inner"), { recursive: true });
    for (const name of ["blob", "model/README"]) await writeFile(place.path(name), name);
    await writeFile(Buffer.concat([Buffer.from(place.path("model/caf")), Buffer.of(0xe9)]), "");
    await symlink("../../blob", place.path("model/inner/weights"));
    await runHere(["cache", "create", url, "model", "--origin", place.path("model")]);

    const warm = await runHere(["cache", "warm", url, "model", "--prefix", "", "--json"]);
    const list = await runHere(["object", "list", url, "model"]);

    expect([warm.code, JSON.parse(warm.stdout)]).toMatchObject([3, { objectsCount: 1, leftOutCount: 2 }]);
    for (const { stderr } of [warm, list])
      expect(stderr).toMatch(/caf\\+xe9.*not UTF-8.*\n.*inner\/weights.*link/);
  },
);

test("--wait gives up on an origin that fails, and says why", async () => {
  (await createCache("failing")).behave = () => ({ status: 503 });

  const result = await withGrowingWait(1, "503", (seconds) =>
    runHere(["object", "get", url, "failing", "a", "--wait", seconds]),
  );

  expect(result).toMatchObject({ code: 4, stderr: expect.stringContaining("503") });
});

test.each([[[]], [["--fill-only"]]])(
  "only fill needs the credentials of a cache made with %j",
  async (flags) => {
    const store = `guarded${flags.length}`;
    const origin = await createCache(store, ...flags);
    origin.behave = ({ headers }) =>
      headers.authorization === "Bearer sesame" ? {} : { status: flags.length === 0 ? 401 : 404 };
    await writeFile(place.path("headers"), "Authorization: Bearer sesame\n");
    const filler = new MemberProcess(
      place.spawn(["fill", url, store, "--origin", origin.url, "--header", "@headers", "--json"]),
    );
    await filler.started;

    expect(await runHere(["object", "get", url, store, "a"])).toMatchObject({ code: 0, stdout: "first" });

    expect(await filler.end("SIGTERM")).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining("sesame"),
    });
    expect((await (await volume.objects(store)).usage()).origin).toBe(
      flags.length === 0 ? origin.url : undefined,
    );
  },
);

test("fill refuses to run without an origin that it can use", async () => {
  await createCache("hidden", "--fill-only");

  const result = await runHere(["fill", url, "hidden", "--log-level", "silent"]);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining("--origin") });
});

test("an origin that is merely slow causes no warning", async () => {
  (await createCache("slow")).behave = () => ({ hangs: true });

  const result = await withGrowingWait(2, "no origin", (seconds) =>
    runHere(["object", "get", url, "slow", "a", "--wait", seconds]),
  );

  expect(result.stderr).toMatch(/^holdfast: no origin answered within \d+ s.*\n$/);
});

test.each([
  ["--header", "@", "more than 1 MiB"],
  ["--ca-file", "", "more than 4 MiB"],
])("%s refuses a file that is far too large", async (flag, mark, words) => {
  const [store, path] = [`large${flag}`, place.path("large")];
  await writeFile(path, Buffer.alloc(5 << 20, "a"));
  const origin = await startTestOrigin();
  onTestFinished(() => origin.close());
  const address = origin.url.replace("http:", "https:");
  await runHere(["cache", "create", url, store, "--origin", address]);

  const outcome = await runHere(["cache", "warm", url, store, "a", "--origin", address, flag, mark + path]);

  expect(outcome).toMatchObject({ stderr: expect.stringContaining(words) });
  expect(outcome.code).not.toBe(0);
});

test("a cache with missing names passes a check, also after it is dropped", async () => {
  const origin = await startTestOrigin();
  onTestFinished(() => origin.close());
  const path = await place.volume("missing.hf");
  await runHere(["cache", "create", path, "probed", "--origin", origin.url]);
  expect(await runHere(["cache", "warm", path, "probed", "x", "y"])).toMatchObject({ code: 3 });
  expect(await runHere(["check", path])).toMatchObject({ code: 0 });

  expect(await runHere(["cache", "drop", path, "probed"])).toMatchObject({ code: 0 });

  expect(await runHere(["check", path])).toMatchObject({ code: 0 });
});
