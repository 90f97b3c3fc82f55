/*
 * The command: what it prints of a bad run, and that this is enough to see and repeat it.
 */
import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { runCommand } from "../src/command.ts";

const MAIN = fileURLToPath(new URL("../dist/main.js", import.meta.url));
const PLANS = fileURLToPath(new URL("../plans", import.meta.url));
const ITEMS_ONLY = ["--objects", "none", "--snapshots", "none"];
interface Outcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

async function simulate(...args: readonly string[]): Promise<Outcome> {
  const written = { out: "", err: "" };
  const stdout = { write: (text: string) => (written.out += text) };
  const stderr = { write: (text: string) => (written.err += text) };
  const code = await runCommand({ stdout, stderr }, args);
  return { code, ...written };
}

function simulateInNewProcess(...args: readonly string[]): Promise<Outcome> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [MAIN, ...args], { maxBuffer: 2 ** 26 }, (_error, out, err) =>
      resolve({ code: child.exitCode ?? -1, out, err }),
    );
  });
}

/** The lines of the protocol log: a time, a process or none, and words. */
function protocolOf({ out }: Outcome): readonly string[] {
  return out.split("\n").filter((line) => /^ +\d+\.\d{3} {2}\S* +\S/.test(line));
}

test(
  "a bad seed is told with its protocol log, its violations, and the arguments that repeat it to the last event",
  { tags: "long" },
  async () => {
    const found = await simulate("--seeds", "20", "--jobs", "2", "--break", "metadata-outside-grant");
    const again = /^seed \d+: run it again with (.+)$/m.exec(found.out)?.[1] ?? "";
    const repeated = await simulate(...again.split(" "));

    expect([found.code, repeated.code]).toEqual([1, 1]);
    expect(again).toMatch(
      /^--seed \d+ --members 2\.\.5 --break metadata-outside-grant --objects none --snapshots none --transactions none$/,
    );
    const [log, logAgain] = [protocolOf(found), protocolOf(repeated)];
    expect(log.length).toBeGreaterThan(10);
    expect(logAgain).toEqual(log);
    expect(log.at(-1)).toContain("violation");
    expect(found.out).toMatch(/^violations:\n {2}[a-z-]+: \S/m);
    expect(found.out.match(/last trace (\w+)/)?.[1]).toBe(repeated.out.match(/last trace (\w+)/)?.[1]);
  },
);

test(
  "the whole protocol log tells of starts, elections, records as they land, and commits, in the order of time",
  { tags: "long" },
  async () => {
    const outcome = await simulate(
      "--seed",
      "2",
      "--members",
      "2..2",
      "--chaos",
      "800",
      ...ITEMS_ONLY,
      "--events-log",
    );
    const log = protocolOf(outcome);
    const times = log.map((line) => Number(line.slice(0, 14)));

    expect(outcome.code).toBe(0);
    for (const said of [
      / starts$/,
      /X of term 2 lands$/,
      /Y of term 2 lands$/,
      /event=election\.won .*term=2/,
      /record \(2, 1\) lands in half 0, copy 0$/,
      /event=commit\.recorded term=2 seq=2$/,
      /event=member\.joined /,
      / healed$/,
    ])
      expect(
        log.some((line) => said.test(line)),
        `${said}`,
      ).toBe(true);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
  },
);

test(
  "plans of what once failed run before any seed, unless one seed, or a rule to be found, is asked for",
  { tags: "long" },
  async () => {
    // shrink.long.test.ts runs each of the kept plans.
    const folder = mkdtempSync(join(tmpdir(), "holdfast-plans-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    for (const name of ["member-crashes.json", "paused-at-its-record.json"])
      copyFileSync(join(PLANS, name), join(folder, name));
    const short = ["--members", "2..2", "--chaos", "600", ...ITEMS_ONLY, "--kept-plans", folder];
    const count = readdirSync(folder).filter((name) => name.endsWith(".json")).length;
    const many = await simulate("--seeds", "2", "--jobs", "1", ...short);
    const one = await simulate("--seed", "5", ...short);
    const broken = await simulate(
      "--seeds",
      "2",
      "--jobs",
      "1",
      "--break",
      "metadata-outside-grant",
      ...short,
    );

    expect(many.code).toBe(0);
    expect(many.err.split("\n")[0]).toBe(`${count} kept plans, 0 violations`);
    expect(count).toBeGreaterThan(0);
    for (const outcome of [one, broken]) expect(outcome.err).not.toContain("kept plans");
  },
);

test(
  "a seed that meets too little fails when coverage is required, and says what never happened",
  { tags: "long" },
  async () => {
    const args = ["--members", "2..2", "--chaos", "600", ...ITEMS_ONLY, "--faults", "leave"];
    const required = await simulate("--seed", "3", ...args, "--require-coverage");
    const free = await simulate("--seed", "3", ...args);

    expect([required.code, free.code]).toEqual([1, 0]);
    expect(required.err).toContain("never happened in 1 seeds: bit-rot: what stood on the device changed");
  },
);

test("what makes no sense is told with the way to use the command", async () => {
  const { code, out, err } = await simulateInNewProcess("--seeds", "many");

  expect([code, out]).toEqual([2, ""]);
  expect(err).toContain("--seeds");
  expect(err).toContain("Exit status:");
});
