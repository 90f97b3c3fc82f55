import { execFileSync } from "node:child_process";
import { suggestedCommand } from "@holdfast/environment";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { useWorkplace } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import { OpeningDiagnostics } from "../../../src/cli/reach/opening-diagnostics.ts";

const place = useWorkplace();
const NAME = "a\u001B[31m\u009B2J\u202E\nforged";
const SHOWN = String.raw`a\u{1b}[31m\u{9b}2J\u{202e}\u{a}forged`;

/** A character that a terminal obeys, or a line that the name has begun. */
const OBEYED = /[^\P{Cc}\n]|\u202E|^forged/mu;

test("labels, names and paths are shown as text by every command, in errors and in JSON", async () => {
  const url = await place.volume(NAME);
  const volume = await openPatientVolume(url, { name: NAME });
  onTestFinished(() => volume.close());
  await volume.lock(NAME);

  for (const words of [
    ["status", url],
    ["locks", url],
    ["tune", url, "--votes", "1"],
    ["mkfs", `${NAME}.new`, "--size", "16M"],
    ["export", url, `${NAME}.jsonl`],
    ["dataset", "set", url, "main", "--property", `note=${NAME}`],
    ["status", `${NAME}.missing`],
    [NAME],
  ]) {
    const { stdout, stderr } = await place.run(words);
    expect(stdout + stderr).not.toMatch(OBEYED);
  }
  const [text, json] = [await place.succeed(["status", url]), await place.succeed(["status", url, "--json"])];

  expect(text).toContain(`"${SHOWN}" on ${place.path(SHOWN)}`);
  expect(json).not.toMatch(OBEYED);
  expect(JSON.parse(json)).toMatchObject({ label: NAME });
});

test("a log has no control character of a name", async () => {
  const member = await place.member(await place.volume("logged.hf"), [
    "--name",
    NAME,
    "--log-level",
    "debug",
  ]);

  const { stderr } = await member.end("SIGTERM");

  expect(stderr).toContain("forged");
  expect(stderr).not.toMatch(OBEYED);
});

test("a suggested command is plain text, and a shell reads the same words from it", () => {
  const words = ["my volume.hf", "it's", "$(false)", "", "~", "=ls", NAME, "\u00E9\t1\\'"];

  const command = suggestedCommand(["printf", String.raw`%s\0`, ...words]);

  expect(command).not.toMatch(OBEYED);
  expect(execFileSync("bash", ["-c", command], { encoding: "utf8" })).toBe(`${words.join("\0")}\0`);
});

test("the command that lowers the votes has its volume in quotes", () => {
  const diagnostics = new OpeningDiagnostics({ url: "-my volume.hf", tell: () => {}, onRecovery: () => {} });

  diagnostics.warn({ event: "election.short-of-votes", votes: 2, missing: 1 }, "");

  expect(diagnostics.latest).toContain("holdfast tune './-my volume.hf' --votes 1 --offline");
});
