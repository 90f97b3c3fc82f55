import { createRequire } from "node:module";
import type { Readable } from "node:stream";
import { makeVolume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { expect, onTestFinished, test } from "vitest";
import { patientLevel } from "./rig.ts";

// Neither has types.
const require = createRequire(import.meta.url);
const suite: (common: {
  test: unknown;
  factory: (options: object) => unknown;
}) => void = require("abstract-level/test/index.js");
const tape: { createHarness(): { createStream(): Readable } } = require("tape");

test("the whole test suite of abstract-level passes", { tags: "long", timeout: 900_000 }, async () => {
  const url = "memory:abstract-suite?size=128M";
  await makeVolume(url);
  await using volume = await openPatientVolume(url);
  // Each comparison of tape throws and catches dozens of errors.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  onTestFinished(() => void (Error.stackTraceLimit = stackTraceLimit));
  const harness = tape.createHarness();
  let [output, count] = ["", 0];

  await new Promise((resolve) => {
    harness
      .createStream()
      .on("data", (text: string) => (output += text))
      .on("end", resolve);
    suite({
      test: harness,
      factory: (options) => patientLevel(volume, { ...options, dataset: `d${count++}` }),
    });
  });

  expect(output.match(/^not ok[^]*?^ {2}\.\.\.$/gm)).toBeNull();
  // A feature that is switched off would lower the count.
  expect(output).toContain("# tests 4706\n# pass  4706\n");
  console.info("abstract-level: 4706 of 4706 assertions pass");
});
