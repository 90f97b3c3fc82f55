/* The types of the installed package, which `import` and `require` share. */
import { spawnSync } from "node:child_process";
import { copyFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { installLibraries, writePackageTypes } from "@holdfast/dev";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));

// Without patient times: the program is only compiled.
const PROGRAM = `import { type Database, open } from "holdfast";
import RateStore from "holdfast/express-rate-limit";
import SessionStore from "holdfast/express-session";
import FastifyStore from "holdfast/fastify-session";
import KeyvStore, { createKeyv } from "holdfast/keyv";
import { HoldfastLevel } from "holdfast/level";
import createAdapter from "holdfast/socket.io";
import driver from "holdfast/unstorage";
import type { Keyv } from "keyv";

export const functions: Function[] = [RateStore, SessionStore, FastifyStore, KeyvStore, HoldfastLevel, createAdapter, driver];
export const db: Promise<Database> = open(":memory:");
export const keyv: Promise<Keyv> = db.then((opened) => createKeyv(opened));`;

const MIXED = `import type { Database } from "holdfast";
import { db } from "./required.cjs";
export const same: Promise<Database> = db;`;

test("all entries compile by import and by require, with their default exports and the program's own Keyv", async () => {
  const project = dirname(await newFolder());
  const installed = join(project, "node_modules/holdfast");
  writePackageTypes(join(installed, "dist"));
  await copyFile(join(ROOT, "package.json"), join(installed, "package.json"));
  await writeFile(join(installed, "dist/commonjs/package.json"), '{ "type": "commonjs" }');
  installLibraries(project);
  const files = { "imported.mts": PROGRAM, "required.cts": PROGRAM, "mixed.mts": MIXED };
  for (const [file, text] of Object.entries(files)) await writeFile(join(project, file), text);

  for (const modules of ["--module node16", "--module preserve --moduleResolution bundler"]) {
    const flags = `${modules} --target es2022 --strict --noEmit --skipDefaultLibCheck --types node`.split(
      " ",
    );
    const words = [join(ROOT, "node_modules/typescript/bin/tsc"), ...flags, ...Object.keys(files)];
    const { stdout, status } = spawnSync(process.execPath, words, { cwd: project, encoding: "utf8" });
    expect({ modules, stdout, status }).toEqual({ modules, stdout: "", status: 0 });
  }
});
