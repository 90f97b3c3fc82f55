import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { NewMachine } from "./new-machine.ts";
import { contentProblems } from "./release/packed-contents.ts";
import { useLevel } from "./use-level.ts";
import { readManifest, ROOT } from "./workspace.ts";

/** Compiler settings of projects that Node.js runs, and of those for bundlers. */
const RESOLUTIONS = [
  ["nodenext", "nodenext"],
  // It knows no `require` of a module.
  ["node16", "node16"],
  ["esnext", "bundler"],
] as const;

/** Prints the status of the page, and whether it has its script. */
const PAGE_PROGRAM = `import { createServer } from "node:http";
import { createStatusHandler, openVolume } from "holdfast";
const volume = await openVolume("volume.hf");
const server = createServer(createStatusHandler(volume)).listen(0, "127.0.0.1", async () => {
  const page = await fetch("http://127.0.0.1:" + server.address().port);
  console.log(page.status, (await page.text()).includes("DOMParser"));
  server.close();
  await volume.close();
});`;

const REQUIRING_PROGRAM = `import { open } from "holdfast";
import { HoldfastLevel } from "holdfast/level";
void open<number>(":memory:").then((db): Promise<number | undefined> => db.get(HoldfastLevel.name));`;

/** Does what the README shows, in a project that has Holdfast: the command, a member, the first program with its types. */
export async function useHoldfast(machine: NewMachine, manager: "npm" | "pnpm"): Promise<void> {
  const { version, devDependencies = {} } = readManifest(".");
  await runHoldfast(machine, version);

  machine.write("first.mts", firstProgram());
  machine.write("required.cts", REQUIRING_PROGRAM);
  const tools = ["typescript", "@types/node"].map((name) => `${name}@${devDependencies[name] ?? ""}`);
  await machine.run(manager, manager === "npm" ? "install" : "add", "--save-dev", ...tools);
  for (const [module, moduleResolution] of RESOLUTIONS) {
    const how = ["--module", module, "--moduleResolution", moduleResolution, "--target", "es2025"];
    const strictly = ["--strict", "--noEmit", "--skipLibCheck", "false", "--types", "node"];
    // Only the compiler's own declarations go unchecked.
    const files = ["--skipDefaultLibCheck", "first.mts", "level.mts", "required.cts"];
    await machine.run(join(machine.project, "node_modules/.bin/tsc"), ...how, ...strictly, ...files);
  }
}

/** As {@link useHoldfast}, without the types. */
export async function runHoldfast(machine: NewMachine, version: string): Promise<void> {
  if (existsSync(join(machine.project, "node_modules/typescript")))
    throw new Error("what only the build needs was installed, too");
  const holdfast = join(machine.project, "node_modules/.bin/holdfast");
  expect("the version", (await machine.run("npx", "holdfast", "--version")).trim(), version);
  const manualPage = machine.read("node_modules/holdfast/dist/man/man1/holdfast-get.1");
  expect("the manual page's version", /"Holdfast (\d[^"]*)"/.exec(manualPage)?.[1] ?? "", version);
  const problems = contentProblems(join(machine.project, "node_modules/holdfast"));
  if (problems.length > 0) throw new Error(problems.join("\n"));

  await machine.run(holdfast, "mkfs", "volume.hf", "--size", "64M");
  await machine.during([holdfast, "run", "volume.hf", "--log-level", "silent"], async () => {
    await machine.run(holdfast, "put", "volume.hf", "ada", "1852");
    expect("the value", (await machine.run(holdfast, "get", "volume.hf", "ada")).trim(), "1852");
  });

  machine.write("first.mjs", firstProgram());
  expect(
    "what the first program prints",
    await machine.run(process.execPath, "first.mjs"),
    "user/ada { born: 1815 }\nvisits 1\n",
  );

  machine.write("job.mjs", readmeProgram(1));
  expect("the result of the job", await machine.run(process.execPath, "job.mjs"), "sent to alan\n");

  await useLevel(machine, "holdfast/level");
  machine.write("page.mjs", PAGE_PROGRAM);
  expect("the status page", await machine.run(process.execPath, "page.mjs"), "200 true\n");
}

/** The first program of the README. */
export function firstProgram(): string {
  return readmeProgram(0);
}

function readmeProgram(index: number): string {
  const blocks = readFileSync(join(ROOT, "README.md"), "utf8").matchAll(/^```js\n(.*?)^```$/gms);
  const program = [...blocks][index]?.[1];
  if (program === undefined) throw new Error(`the README shows fewer than ${index + 1} programs`);
  return program;
}

function expect(what: string, found: string, wanted: string): void {
  if (found !== wanted) throw new Error(`${what} is ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`);
}
