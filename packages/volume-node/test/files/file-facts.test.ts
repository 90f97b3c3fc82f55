import { execFileSync } from "node:child_process";
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { factsOfPath } from "../../src/files/file-facts.ts";

const place = useWorkplace();

test("a look at a pipe does not make Node.js load a linked package twice", () => {
  mkdirSync(place.path("real"));
  for (const name of ["a.js", "b.js"]) writeFileSync(place.path(`real/${name}`), "");
  symlinkSync("real", place.path("linked"));
  execFileSync("mkfifo", [place.path("pipe")]);
  const { resolve } = createRequire(import.meta.url);
  resolve(place.path("linked/a.js"));

  const facts = factsOfPath(place.path("pipe"));

  expect(resolve(place.path("linked/b.js"))).toBe(realpathSync.native(place.path("real/b.js")));
  expect(facts?.isFIFO()).toBe(true);
});
