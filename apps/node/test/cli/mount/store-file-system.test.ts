import { type Origin, OriginError, SILENT_LOGGER } from "@holdfast/environment";
import type { FileSystem, FolderEntry } from "@holdfast/fuse";
import type { ObjectStore } from "@holdfast/object-store";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Volume } from "../../../src/index.ts";
import { StoreFileSystem } from "../../../src/cli/mount/store-file-system.ts";

const workplace = useWorkplace();
const { signal } = new AbortController();
let volume: Volume;

beforeAll(async () => {
  volume = await openPatientVolume(await workplace.volume("files.hf"));
});
afterAll(() => volume.close());

async function filesOf(store: ObjectStore): Promise<FileSystem> {
  const { isCache } = await store.usage();
  return new StoreFileSystem(store, { isCache, isExecutable: false, log: SILENT_LOGGER });
}

/** Each object contains its name. */
async function storeWith(storeName: string, names: readonly string[]): Promise<ObjectStore> {
  const store = await volume.objects(storeName);
  await Promise.all(names.map((name) => store.put(name, name)));
  return store;
}

async function list(files: FileSystem, path: string, after?: string): Promise<FolderEntry[]> {
  const entries = [];
  for await (const entry of files.list(path, { after, signal })) entries.push(entry);
  return entries;
}

/** The text of a file, "folder", or undefined. */
async function look(files: FileSystem, path: string): Promise<string | undefined> {
  const found = await files.stat(path, { signal });
  if (found?.type !== "file") return found?.type;
  const bytes = Buffer.alloc(found.size);
  const file = await files.open(path, { version: found.version, signal });
  await file?.read(0, bytes, { signal });
  await file?.close?.();
  return bytes.toString();
}

async function walk(files: FileSystem, folder = ""): Promise<object> {
  const tree = {};
  for (const { name } of await list(files, folder)) {
    const path = folder === "" ? name : `${folder}/${name}`;
    const found = await look(files, path);
    Object.assign(tree, found === "folder" ? await walk(files, path) : { [path]: found });
  }
  return tree;
}

describe("a store", () => {
  test("every object has one path, also those with names that no file can have", async () => {
    const longest = "ü".repeat(512);
    const tree = {
      "a%%file": "a",
      "a.txt": "a.txt",
      "a/b": "a/b",
      "a/%%/x": "a//x",
      "a/%%%%file": "a/",
      "%%/x": "/x",
      "%%../%%.": "../.",
      "%%nul%00%2500": "nul\0%00",
      "%%a%25%25file": "a%%file",
      "50%%%file": "50%",
      "50%/%2f": "50%/%2f",
      [longest]: longest,
    };
    const files = await filesOf(await storeWith("names", Object.values(tree)));

    expect(await walk(files)).toEqual(tree);
    for (const path of ["missing", "missing%%folder", "%%a", "%%file", "%%%%file", `${longest}x`])
      expect(await look(files, path)).toBeUndefined();
  });

  test("an object gives way to its folder however many names lie between them, and a listing goes on behind any entry", async () => {
    const between = Array.from({ length: 130 }, (_, index) => `a.${index}`);
    const files = await filesOf(await storeWith("far", ["a", ...between, "a/b", "z"]));

    const entries = await list(files, "");

    expect(entries.map(({ name }) => name)).toEqual(["a%%file", ...between.sort(), "a", "z"]);
    expect(await list(files, "", entries[0]?.cursor)).toEqual(entries.slice(1));
    expect(await list(files, "", entries.at(-2)?.cursor)).toEqual(entries.slice(-1));
  });

  test("an empty object that ends with a slash is an empty folder", async () => {
    const store = await storeWith("markers", []);
    await store.put("logs/", "");
    const files = await filesOf(store);

    expect([await look(files, "logs"), await list(files, "logs")]).toEqual(["folder", []]);
  });

  test("a version that was replaced is gone", async () => {
    const store = await storeWith("versions", []);
    const { version } = await store.put("a", "old");
    await store.put("a", "new");

    expect(await (await filesOf(store)).open("a", { version, signal })).toBeUndefined();
  });
});

describe("a cache", () => {
  const web: Origin = {
    async describe(name) {
      if (name.startsWith("private")) throw new OriginError("ERR_HOLDFAST_ORIGIN_DENIED", "403");
      if (!/\.bin$|^(?:LICENSE|index)$/.test(name))
        throw new OriginError("ERR_HOLDFAST_ORIGIN_NOT_FOUND", "404");
      return { size: name.length, version: "1", contentType: name === "index" ? "text/html" : "text/plain" };
    },
    async *read(name, _version, start, end) {
      yield Buffer.from(name).subarray(start, end);
    },
  };

  test("folders of an origin that cannot list are guessed, or named as such", async () => {
    const files = await filesOf(await volume.objects("web", { origin: web }));

    for (const [path, found] of [
      ["Llama-3.1-8B", "folder"],
      ["private", "folder"],
      ["index", "folder"],
      ["index%%file", "index"],
      ["LICENSE", "LICENSE"],
      ["config.json", undefined],
      ["example.org", undefined],
      ["example.org%%folder", "folder"],
      ["example.org%%folder/a.bin", "example.org/a.bin"],
      ["example.org", "folder"],
    ] as const)
      expect([path, await look(files, path)]).toEqual([path, found]);
    await expect(look(files, "private/a.bin")).rejects.toMatchObject({ code: "EACCES" });
  });

  test("an origin that lists shows its own folders, and cached paths resolve without it", async () => {
    let callCount = 0;
    const origin: Origin = {
      ...web,
      describe(...words) {
        callCount += 1;
        return web.describe(...words);
      },
      async *list(folder) {
        callCount += 1;
        if (folder === "") yield { type: "folder", name: "conf.d/" };
        if (folder === "conf.d/") yield { type: "object", name: "conf.d/a.bin", size: 12 };
      },
    };
    const files = await filesOf(await volume.objects("bucket", { origin }));
    expect(await walk(files)).toEqual({ "conf.d/a.bin": "conf.d/a.bin" });
    expect(await look(files, "missing")).toBeUndefined();

    callCount = 0;

    expect([await look(files, "conf.d"), await look(files, "conf.d/a.bin"), callCount]).toEqual([
      "folder",
      "conf.d/a.bin",
      0,
    ]);
  });

  test("with the origin down, ls shows what the cache holds, and a missing file stays missing", async () => {
    let isDown = false;
    const reach = (): void => {
      if (isDown) throw new OriginError("ERR_HOLDFAST_ORIGIN_UNAVAILABLE", "refused");
    };
    const origin: Origin = {
      ...web,
      async describe(...words) {
        reach();
        return await web.describe(...words);
      },
      async *list(folder) {
        reach();
        if (folder === "") yield { type: "folder", name: "model/" };
        if (folder !== "model/") return;
        for (const name of ["model/a.bin", "model/b.bin"]) yield { type: "object", name, size: name.length };
      },
    };
    const files = await filesOf(await volume.objects("outage", { origin, maxAgeMs: 0 }));
    await look(files, "model/a.bin");
    await look(files, "model/adapter.json");

    isDown = true;

    expect(await walk(files)).toEqual({ "model/a.bin": "model/a.bin" });
    expect(await look(files, "model/adapter.json")).toBeUndefined();
  });
});
