import { execFileSync, spawnSync } from "node:child_process";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { needPrograms, useWorkplace } from "@holdfast/workplace";
import { beforeAll, expect, inject, test } from "vitest";
import { runHere } from "../run-here.ts";

const place = useWorkplace();

beforeAll(async () => {
  await mkdir(place.path("bin"));
  await symlink(inject("command"), place.path("bin/holdfast"));
  await writeFile(place.path("my volume.hf"), "");
  await writeFile(place.path("show"), `#!/bin/sh\nIFS=,; printf '<<%s>>' "$*"`, { mode: 0o755 });
  // Without this folder, fish would begin to read all manual pages of the machine.
  await mkdir(place.path(".local/share/fish/generated_completions"), { recursive: true });
});

test.each([
  ["snapshot cr", "words create"],
  ["help inc", "words incr"],
  ["__", "words"],
  ["put v k --if", "words --if-absent --if-equals"],
  ["get --dataset main ", "paths"],
  ["get v ", "words"],
  ["run v --fence-agent ", "paths"],
  ["run v --log-level w", "words warn"],
  ["put v -- --j", "words"],
  ["completion ", "words bash zsh fish"],
])('completion of "%s" offers: %s', async (line, offer) => {
  const { stdout } = await runHere(["__complete", "--", ...line.split(" ")]);

  expect(stdout.match(/^\S+/gm)?.join(" ")).toBe(offer);
});

test.for([
  { shell: "bash", flags: "--norc", setup: "source ./script" },
  { shell: "zsh", flags: "-f", setup: "bindkey -e; autoload compinit; compinit -uD; source ./script" },
  { shell: "fish", flags: "--private", setup: "set fish_autosuggestion_enabled 0; source script" },
])("Tab completes commands, paths and values in $shell", async ({ shell, flags, setup }, { skip }) => {
  needPrograms(skip, shell, "python3");
  await writeFile(place.path("script"), (await runHere(["completion", shell])).stdout);
  const typist = fileURLToPath(new URL("type-keys.py", import.meta.url));

  const line = execFileSync(
    "python3",
    [typist, `${shell} ${flags}`, setup, "holdfast inc\tmy\t--key-encoding=h\tmy\t"],
    {
      cwd: place.directory,
      env: { HOME: place.directory, TERM: "vt100", PATH: `${place.path("bin")}:${process.env["PATH"]}` },
      encoding: "utf8",
    },
  );

  expect(line).toBe("holdfast,incr,my volume.hf,--key-encoding=hex,my\n");
});

test("the manual pages are valid, and say all that --help does", async ({ skip }) => {
  needPrograms(skip, "mandoc");
  const cwd = place.path("man1");
  const { pages } = JSON.parse((await runHere(["man", cwd, "--json"])).stdout);

  expect(pages).toEqual(expect.arrayContaining(["holdfast.1", "holdfast-dataset-create.1"]));
  expect(spawnSync("mandoc", ["-Tlint", "-Wwarning", ...pages], { cwd, encoding: "utf8" })).toMatchObject({
    status: 0,
    stdout: "",
  });
  for (const command of ["put", "lock"]) {
    const page = execFileSync("mandoc", ["-Tascii", `holdfast-${command}.1`], { cwd, encoding: "utf8" });
    const words = new Set(page.replaceAll(/.[\b]/g, "").split(/\s+/));
    const help = (await runHere([command, "--help"])).stdout.trim().split(/\s+/);
    expect(help.filter((word) => !words.has(word))).toEqual(["Usage:", "Arguments:", "Options:"]);
  }
});
