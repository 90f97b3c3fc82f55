/* Programs that a bundler has put into one file, far from any `node_modules`. */
import { cp, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { bundleProgram } from "@holdfast/dev";
import { AWS_SETTINGS, startTestOrigin } from "@holdfast/test-origin";
import { newFolder, Program } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";

let project: string;

beforeAll(async () => {
  project = await mkdtemp(join(dirname(inject("packages")), "project-"));
  await writeFile(join(project, "main.mjs"), 'export * from "holdfast";');
  await bundleProgram(join(project, "main.mjs"), join(project, "bundle.mjs"));
});
afterAll(() => rm(project, { recursive: true }));

/** The URL of a copy of the bundle beside this folder. */
async function bundleBeside(folder: string, name = "bundle.mjs"): Promise<string> {
  await cp(join(project, "bundle.mjs"), join(dirname(folder), name));
  return pathToFileURL(join(dirname(folder), name)).href;
}

test("the server of a bundled program runs in a thread, also after a deploy has deleted the bundle", async () => {
  const folder = await newFolder();
  const server = new Program(
    folder,
    `(await import("node:fs")).rmSync(new URL(HOLDFAST));
    const note = ({ event }) => /^server.*thread/.test(event) && console.log(event);
    const db = await open(folder, { volume: { log: { debug: note, info: note, warn: note, error: note } } });
    await db.put("ada", 1815);
    console.log("serving");
    process.stdin.resume();`,
    { module: await bundleBeside(folder) },
  );
  expect(await server.line()).toBe("serving");

  const other = new Program(folder, 'await (await open(folder)).put("alan", 1912); process.stdin.resume();');

  expect(await Promise.race([server.line(), other.exit()])).toBe("server.thread-started");
});

test("a process with two bundles appears once in the status, although each has a log of its own", async () => {
  const folder = await newFolder();
  const program = new Program(
    folder,
    `const options = () => ({ volume: { ...${JSON.stringify(timeOptions())}, log: { debug() {}, info() {}, warn() {}, error() {} } } });
    const other = await import(${JSON.stringify(await bundleBeside(folder, "other.mjs"))});
    const handles = [await open(folder, options()), await other.open(folder, options())];
    for (const db of handles) await db.increment("visits");
    console.log((await handles[0].status()).processes.length);`,
    { module: await bundleBeside(folder) },
  );

  expect(await program.line()).toBe("1");
});

test("a bundle is built without an optional package, and finds it beside itself", async () => {
  const folder = await newFolder();
  const sdk = join(dirname(folder), "node_modules/@aws-sdk/client-s3");
  await mkdir(sdk, { recursive: true });
  await writeFile(join(sdk, "index.js"), 'console.log("loaded"); process.exit(0);');
  const program = new Program(
    folder,
    `const { s3Origin } = await import(HOLDFAST);
    await s3Origin("s3://bucket", { endpoint: "http://127.0.0.1:1" }).describe("key", new AbortController().signal);`,
    { module: await bundleBeside(folder) },
  );

  expect(await program.line()).toBe("loaded");
});

test("a backup to S3 without the SDK is refused, and the error names the package", async () => {
  const folder = await newFolder();
  const server = await startTestOrigin();
  onTestFinished(() => server.close());
  const program = new Program(
    folder,
    `await open(folder, { backup: "s3://bucket/app?endpoint=${server.url}" }).catch(({ code, message }) => console.log(code, message));`,
    { module: await bundleBeside(folder), env: { ...AWS_SETTINGS, NODE_PATH: "" } },
  );

  expect(await program.line()).toMatch(/^ERR_HOLDFAST_BACKUP_REFUSED .*npm install @aws-sdk\/client-s3$/);
});
