/* A running program needs no file of Holdfast: there may be no descriptor to read it with, or a deploy may have deleted it. */
import { cp, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, inject, test } from "vitest";

/** What a program does for the first time long after its start. Each gives true. */
const FEATURES = `const features = {
  async growth() {
    const value = "x".repeat(500_000);
    for (let index = 0; index < 24; index += 1) await db.put("long/" + index, value, { signal });
    return (await db.status()).sizeBytes > 16 << 20;
  },
  objects: async () => (await (await db.objects("files")).put("note", "text", { signal })).size === 4,
  backup: async () => (await db.backup(folder + ".backup", { force: true, signal })).sizeBytes > 0,
  check: async () => (await holdfast.checkVolume(folder + "/volume.hf", { signal })).isSound,
  async origin() {
    const origin = holdfast.directoryOrigin(folder);
    // An origin refuses a file that is being written, such as the volume.
    return (await origin.describe(".gitignore", signal ?? new AbortController().signal)).size > 0;
  },
};
async function useAll() {
  signal = undefined;
  for (const [name, use] of Object.entries(features)) console.log(name, await use().catch(String));
  await db.close();
}`;

const OUTCOMES = ["growth true", "objects true", "backup true", "check true", "origin true"];

async function linesOf(program: Program): Promise<readonly string[]> {
  const lines: string[] = [];
  for (let line = await program.line(); line !== undefined; line = await program.line()) lines.push(line);
  return lines;
}

test("growth, objects and backups work again after a moment without a free file descriptor", async () => {
  const limited = ["sh", "-c", 'ulimit -n 1024; exec "$@"', "-", process.execPath];
  const program = new Program(
    await newFolder(),
    `const holdfast = await import(HOLDFAST);
    const db = await open(folder);
    let signal = AbortSignal.timeout(2000);
    ${FEATURES}
    const taken = [];
    try {
      for (;;) taken.push(openSync("/dev/null"));
    } catch (error) {
      console.log(error.code);
    }
    await Promise.allSettled(Object.values(features).map((use) => use()));
    for (const descriptor of taken) closeSync(descriptor);
    await useAll();`,
    {
      before: 'import { closeSync, openSync } from "node:fs";',
      command: [...limited, "--no-warnings", "--input-type=module", "-e"],
    },
  );

  expect(await linesOf(program)).toEqual(["EMFILE", ...OUTCOMES]);
});

test("a program goes on with all features after a deploy has deleted its release", async () => {
  const folder = await newFolder();
  const release = join(dirname(folder), "release");
  await cp(join(inject("packages"), "holdfast"), release, { recursive: true });
  const program = new Program(
    folder,
    `const holdfast = await import(${JSON.stringify(pathToFileURL(join(release, "dist/module/index.js")))});
    const db = await holdfast.open(folder);
    let signal;
    ${FEATURES}
    console.log("open");
    await new Promise((resolve) => process.stdin.resume().on("end", resolve));
    await useAll();`,
  );
  expect(await program.line()).toBe("open");

  await rm(release, { recursive: true });
  program.child.stdin?.end();

  expect(await linesOf(program)).toEqual(OUTCOMES);
});
