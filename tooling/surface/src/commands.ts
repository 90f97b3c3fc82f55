/*
 * What the command line takes and answers: its help says the commands, arguments and options, and a session with each command tells exit codes and the fields of `--json`.
 */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { type Ending, start } from "@holdfast/processes";

/** Commands as people type them, in their order; `run` is a member meanwhile. */
const BEFORE_MEMBERS = ["mkfs volume.hf --size 64M --label name --votes 1 --json", "renew volume.hf --json"];
const BESIDE_A_MEMBER = [
  "put volume.hf ada 1815 --json",
  "put volume.hf alan 1912 --dataset main --wait 15 --json",
  "get volume.hf ada --json",
  "get volume.hf nobody --json",
  "get volume.hf nobody --dataset none --json",
  "get volume.hf --json",
  "scan volume.hf --from a --to b --prefix a --limit 5 --reverse --json",
  "dataset create volume.hf people --json",
  "dataset list volume.hf --json",
  "import volume.hf people.jsonl --dataset people --key id --batch 2 --quiet --json",
  "export volume.hf - --dataset people --json",
  "export volume.hf written.jsonl --dataset people --json",
  "del volume.hf ada alan --json",
  "del volume.hf ada --json",
  "status volume.hf --json",
  "fence volume.hf --list --json",
  "fence volume.hf 0000000000000001 --json",
  "tune volume.hf --votes 1 --json",
  "mkfs volume.hf --size 64M --json",
  "status absent.hf --json",
  "unheard-of --json",
];

/** What came with 0.2. A record keeps each line as it is typed here, so lines are only ever added. */
const BESIDE_A_MEMBER_SINCE_0_2 = [
  "put volume.hf seat ada --if-absent --expires 1d --json",
  "put volume.hf seat alan --if-absent --json",
  "ttl volume.hf seat --json",
  "incr volume.hf visits 2 --json",
  "count volume.hf --prefix s --json",
  "dataset info volume.hf people --json",
  "dataset set volume.hf people --property owner=ada --json",
  "dataset list volume.hf --long --json",
  "snapshot create volume.hf people@monday --json",
  "del volume.hf --prefix ada --dataset people --json",
  "put volume.hf grace 1906 --dataset people --json",
  "snapshot create volume.hf people@tuesday --json",
  "snapshot list volume.hf --json",
  "diff volume.hf people@monday people@tuesday --json",
  "get volume.hf grace --at people@tuesday --json",
  "get volume.hf grace --at people@never --json",
  "clone volume.hf people@monday copy --quiet --json",
  "rollback volume.hf people@monday --json",
  "rollback volume.hf people@monday --yes --quiet --json",
  "dataset rename volume.hf copy renamed --json",
  "dataset destroy volume.hf renamed --yes --json",
  "snapshot destroy volume.hf people@tuesday --yes --json",
  "object put volume.hf files people people.jsonl --sha256 auto --content-type text/plain --quiet --json",
  "object stat volume.hf files people --json",
  "object stat volume.hf files nothing --json",
  "object list volume.hf files --json",
  "object list volume.hf --json",
  "backup volume.hf monday.backup --quiet --json",
  "restore monday.backup restored.hf --quiet --json",
  "check restored.hf --quiet --json",
  "df restored.hf --json",
  "grow restored.hf --size 96M --quiet --json",
  "object rm volume.hf files people --json",
  "lock volume.hf job --json -- false",
  "locks volume.hf --json",
  "client add clients.yaml ada --read main --json",
  "client list clients.yaml --json",
  "client revoke clients.yaml ada --json",
];

/** Prints the help of each command that it is given, followed by a zero byte. A process for each would take ten times as long. */
const PRINT_HELP = `
const [program, ...paths] = process.argv.slice(1);
const { runCommandLine } = await import(program);
for (const path of paths) {
  await runCommandLine([...JSON.parse(path), "--help"]);
  process.stdout.write("\\0");
}`;

/** Reads the command line of the script `command`. `program` is its module that exports `runCommandLine`. */
export async function recordCommands(command: string, program: URL): Promise<readonly string[]> {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-surface-"));
  const run = (line: string): Promise<Answer> => answerOf(command, folder, line.split(" "));
  try {
    writeFileSync(join(folder, "people.jsonl"), '{"id":"ada","born":1815}\n{"id":"alan","born":1912}\n');
    const lines = await readHelp(program, [[]]);
    for (const line of BEFORE_MEMBERS) lines.push(...describeAnswer(line, await run(line)));
    const words = [process.execPath, command, "run", "volume.hf", "--log-level", "silent", "--json"];
    const member = start(words, { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
    const output = String(await Promise.race([once(member.stdout, "data"), member.ended.then(() => "")]));
    for (const line of [...BESIDE_A_MEMBER, ...BESIDE_A_MEMBER_SINCE_0_2])
      lines.push(...describeAnswer(line, await run(line)));
    lines.push(...describeAnswer("run volume.hf --json", { code: await member.stop("SIGTERM"), output }));
    return [...new Set(lines)].toSorted();
  } finally {
    rmSync(folder, { recursive: true });
  }
}

interface Answer {
  readonly code: Ending;
  /** Standard output, and standard error behind it. */
  readonly output: string;
}

/** Runs one command to its end. */
async function answerOf(command: string, cwd: string, args: readonly string[]): Promise<Answer> {
  const child = start([process.execPath, command, ...args], { cwd, stdio: ["ignore", "pipe", "pipe"] });
  return { output: await child.printed(), code: await child.ended };
}

/** The words that name a command. */
type Path = readonly string[];

/** What the help of commands says of them, and of those below them. */
async function readHelp(program: URL, paths: readonly Path[]): Promise<string[]> {
  if (paths.length === 0) return [];
  const words = [program.href, ...paths.map((path) => JSON.stringify(path))];
  const { stdout } = await promisify(execFile)(process.execPath, [
    "--input-type=module",
    "-e",
    PRINT_HELP,
    ...words,
  ]);
  const texts = stdout.split("\0");
  const found = paths.map((path, index) => parseHelp(path, texts[index] ?? ""));
  const deeper = found.flatMap(({ below }) => below);
  return [...found.flatMap(({ lines }) => lines), ...(await readHelp(program, deeper))];
}

function parseHelp(path: Path, output: string): { readonly lines: string[]; readonly below: Path[] } {
  const name = ["holdfast", ...path].join(" ");
  const usage = /^Usage: (.*)$/m.exec(output)?.[1] ?? "";
  const parameters = [...usage.matchAll(/<([\w.]+)>|\[(?!options\]|command\])([\w.]+)\]/g)].map(
    ([, needed, optional = ""]) => (needed ?? `${optional}?`).replace(/^(.*)\.\.\.\??$/, "...$1"),
  );
  const options = [
    ...section(output, "Options").matchAll(/^ {2}(?:-\w, )?(--[\w-]+)(?: ([<[][^\s]+))?/gm),
  ].map(
    ([, option = "", value]) => `${name} ${option}: ${value === undefined ? "flag" : "option with a value"}`,
  );
  // The first level lists its commands in groups, after its options.
  const listed = path.length === 0 ? output.slice(output.indexOf("\nOptions:")) : section(output, "Commands");
  const below = [...listed.matchAll(/^ {2}([a-z][\w-]*)/gm)].map(([, one = ""]) => one);
  const lines = [`${name}: command (${parameters.join(", ")})`, ...options];
  return { lines, below: below.filter((one) => one !== "help").map((one) => [...path, one]) };
}

function section(help: string, title: string): string {
  return new RegExp(`^${title}:\\n((?: .*\\n)*)`, "m").exec(help)?.[1] ?? "";
}

/** Its exit code, and the fields of all JSON that it printed. */
function describeAnswer(line: string, { code, output }: Answer): readonly string[] {
  const documents = output.split("\n").flatMap((text) => {
    if (!text.startsWith("{") && !text.startsWith("[")) return [];
    return [JSON.parse(text) as unknown];
  });
  const fields = documents.flatMap((document) => fieldsOf(document, ""));
  return [`$ ${line}: exit code ${code}`, ...fields.map((field) => `$ ${line} → ${field}`)];
}

function fieldsOf(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((one) => fieldsOf(one, `${path}[]`));
  if (typeof value !== "object" || value === null) {
    // Scripts compare error codes.
    const kind = typeof value === "string" && value.startsWith("ERR_") ? value : typeof value;
    return [`${path || "."}: ${value === null ? "null" : kind}`];
  }
  return Object.entries(value).flatMap(([name, one]) =>
    fieldsOf(one, path === "" ? name : `${path}.${name}`),
  );
}
