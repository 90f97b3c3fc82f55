/*
 * Scripts rely on the exit codes and the fields of `--json` that docs/reference/command-line.md names. Both are read from that page.
 */
import { existsSync, readFileSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { openHere } from "@holdfast/database/test/stage";
import { type Result, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const PAGE = readFileSync(new URL("../../../../docs/reference/command-line.md", import.meta.url), "utf8");

const place = useWorkplace();

/** Where the page names fields, and the commands that together print them. A pair is the text between two phrases, a string begins a row. */
type Fields = readonly [where: string | readonly [string, string], ...lines: string[]];

/** The commands run in this order. */
const FIELDS: readonly Fields[] = [
  [["The JSON has", "Commands such as"], "init ./fresh"],
  ["put URL KEY VALUE", "put ./data ada 1815"],
  ["get URL KEY`", "get ./data ada"],
  ["get URL KEY KEYS", "get ./data ada ada"],
  ["incr", "incr ./data visits --expires 1d"],
  ["ttl", "ttl ./data visits"],
  ["count", "count ./data"],
  ["del URL KEYS", "del ./data visits"],
  ["del URL RANGE", "del ./data --prefix v"],
  ["dataset create", "dataset create ./data people"],
  ["dataset list", "dataset list ./data -l"],
  ["dataset info", "dataset info ./data people"],
  ["dataset set", "dataset set ./data people --property owner=ada"],
  [
    ["`--json` gives `records`,", "\n\n"],
    "import ./data ./people.jsonl --dataset people --key id --dry-run",
    "import ./data ./people.csv --dataset people --key id --skip-invalid --skipped ./skipped",
  ],
  ["snapshot create", "snapshot create ./data people@monday"],
  ["snapshot list", "snapshot list ./data"],
  ["bookmark [create]", "bookmark ./data people@monday"],
  ["bookmark list", "bookmark list ./data"],
  ["bookmark destroy", "bookmark destroy ./data people#monday"],
  ["hold [create]", "hold ./data people@monday audit"],
  ["hold list", "hold list ./data"],
  ["release", "release ./data people@monday audit"],
  ["rollback", "rollback ./data people@monday --yes"],
  ["clone", "clone ./data people@monday copy"],
  ["dataset rename", "dataset rename ./data copy renamed"],
  ["promote", "dataset create ./data spare --placeholder", "promote ./data spare"],
  ["dataset destroy", "dataset destroy ./data renamed --yes"],
  ["object put", "object put ./data files a ./people.jsonl --sha256 auto --content-type text/plain"],
  ["object get", "object get ./data files a ./fetched"],
  ["object stat", "object stat ./data files a"],
  ["object list URL STORE", "object list ./data files"],
  ["object list URL`", "object list ./data"],
  ["object rm", "object rm ./data files a"],
  ["object destroy", "object destroy ./data files --yes"],
  ["cache create", "cache create ./data cached --origin ./origin"],
  ["cache warm", "cache warm ./data cached page"],
  ["cache status", "cache status ./data cached", "cache status ./data"],
  ["cache drop", "cache drop ./data cached page"],
  ["queue list URL`", "queue list ./data"],
  ["queue list URL QUEUE", "queue list ./data mail"],
  ["queue show", "queue show ./data mail first"],
  ["queue retry", "queue retry ./data mail --failed"],
  ["queue remove", "queue remove ./data mail first"],
  ["queue cancel", "queue cancel ./data mail second"],
  ["queue schedules", "queue schedules ./data mail"],
  ["queue unschedule", "queue unschedule ./data mail sweep"],
  ["queue pause", "queue pause ./data mail"],
  [["possible deadlocks. With `--json`:", "A lock"], "locks ./data"],
  [["With `--json`: `{url, fsid, label,", "A block has"], "status ./data"],
  [["`--json` gives `url`, `path`,", "lists the kinds"], "backup ./data ./saved.backup"],
  ["snapshot destroy", "snapshot destroy ./data people@monday --yes"],
  ["backup URL ADDRESS", "backup ./data ./bucket/"],
  ["restore ADDRESS", "restore ./bucket/ ./restored.hf"],
  ["moments", "restore ./bucket/ ./heir/ --at 2099-01-01T00:00:00Z --take-over", "moments ./bucket/"],
  ["verify", "verify ./bucket/"],
  ["backup URL --forget", "backup ./data --forget"],
  [["that is in use. `--json` has", "\n\n"], "check ./data"],
  [["run it again. `--json` gives", "\n"], "reindex ./data"],
  [["without deleted data. `--json` gives", ", the names of"], "shrink ./fresh"],
  [["- for a list,", "each owner"], "fence ./data --list"],
  [["do not depend on it. With `--json`:", "\n"], "tune ./restored.hf --votes 1"],
  [["With `--json`: `{url, fsid, generation,", "are unknown"], "renew ./restored.hf"],
  ["unit", "unit ./restored.hf"],
  ["completion", "completion bash"],
  ["man", "man ./man"],
];

/** Words of the page with an exit code, and a command for which they hold. */
const EXIT_CODES: readonly (readonly [words: string, line: string])[] = [
  ["| 0 | `ok`", "put ./data ada 1815"],
  ["| 1 | `failure`", "status ./people.jsonl"],
  ["| 2 | `usage`", "get ./data"],
  ["| 3 | `notFound`", "get ./data nobody"],
  ["| 4 | `unavailable`", "put ./lonely.hf a 1 --wait 1"],
  ["exits with 3 if one was missing; each", "get ./data ada nobody"],
  ["exit with 7 if the key exists", "put ./data ada 1 --if-absent"],
  ["exit with 7 unless the key has this value", "del ./data ada --if-equals 1"],
  ["otherwise exit with 2", "put ./data ada unquoted"],
  ["A duplicate in a unique index exits with 7", 'put ./data alan {"email":"a"} --dataset users'],
  ["or is no object with 2", "put ./data alan 1 --dataset users"],
  ["an unknown index with 3", "scan ./data --dataset users --index none"],
  ["a command does nothing and exits with 2", "dataset destroy ./data users"],
  ["a name that does not exist exits with 3", "snapshot list ./data main@never"],
  ["ends the hold; exits with 3", "release ./data main@never audit"],
  ["deletes objects; exits with 3", "object rm ./data files none"],
  ["keeps its jobs; exits with 3", "queue unschedule ./data mail none"],
  ["they change the others and exit with 3", "queue remove ./data mail none"],
  ["126 if the program is not executable", "lock ./data job -- ./people.jsonl"],
  ["127 if it is missing", "lock ./data job -- ./none"],
  ["exits with 6 if the volume is damaged", "check ./damaged.hf"],
  ["and with 2 for a volume that it refuses", "shrink ./lonely.hf"],
];

const ROWS = rowsOf(PAGE);

test("each row that names fields of --json has a command here", () => {
  const isTyped = (command: string): boolean =>
    FIELDS.some(([where]) => typeof where === "string" && command.startsWith(where));

  expect(ROWS.length).toBeGreaterThan(40);
  expect(ROWS.map(({ command }) => command).filter((command) => !isTyped(command))).toEqual([]);
});

test("each command prints the fields that the page names", async () => {
  await prepare();
  const missing: string[] = [];

  for (const [where, ...lines] of FIELDS) {
    const printed = new Set<string>();
    for (const line of lines) {
      const { code, stdout, stderr } = await type(`${line} --json`);
      expect(code, `${line}: ${stderr}`).toBe(0);
      for (const text of stdout.trim().split("\n"))
        JSON.parse(text, (name, value: unknown) => (printed.add(name), value));
    }
    const absent = fieldsIn(textAt(where)).filter((name) => !printed.has(name));
    missing.push(...absent.map((name) => `${lines.join(", ")}: ${name}`));
  }

  expect(missing).toEqual([]);
});

test("each command exits with the code that the page names", async () => {
  await prepare();
  await type("object put ./data files a ./people.jsonl");
  await type("mkfs ./lonely.hf --size 16M --votes 2");
  await damage(await place.volume("damaged.hf"));
  const [named, found]: [string[], string[]] = [[], []];

  for (const [words, line] of EXIT_CODES) {
    expect(PAGE.replaceAll("\n", " ")).toContain(words);
    named.push(`${line}: ${/\d+/.exec(words)?.[0]}`);
    found.push(`${line}: ${(await type(line)).code}`);
  }

  expect(found).toEqual(named);
});

/** Makes the files that the commands need, unless an earlier test has. */
async function prepare(): Promise<void> {
  if (existsSync(place.path("data"))) return;
  await writeFile(place.path("people.jsonl"), '{"id":"ada"}\n');
  await writeFile(place.path("people.csv"), "id;born\nada;1815\n;1912\n");
  await mkdir(place.path("origin"));
  await writeFile(place.path("origin/page"), "text");
  const db = await openHere(place.path("data"));
  await db.put("name", "shop");
  const users = await db.collection("users", { indexes: { email: { fields: ["email"], unique: true } } });
  await users.put("ada", { email: "a" });
  const mail = await db.queue("mail");
  await mail.add("hello", { id: "first" });
  await mail.add("hello", { id: "second" });
  await mail.schedule("sweep", { everyMs: 3_600_000 });
  await db.close();
}

/** Changes each copy of a stored value. */
async function damage(path: string): Promise<void> {
  const value = "0123456789".repeat(10);
  await place.succeed(["put", path, "key", value]);
  const bytes = readFileSync(path);
  for (let at = bytes.indexOf(value); at !== -1; at = bytes.indexOf(value, at + 1))
    bytes.fill(0, at, at + value.length);
  await writeFile(path, bytes);
}

function type(line: string): Promise<Result> {
  return place.run(line.split(" "));
}

/** The rows of the tables whose last column has the fields of `--json`. "The same" includes the row above. */
function rowsOf(page: string): readonly { command: string; fields: string }[] {
  const tables = page.match(/^\| command \| does \| (?:fields of )?`--json` \|\n(?:\|.*\n)+/gm) ?? [];
  let fields = "";
  return Array.from(tables.join("").matchAll(/^\| `holdfast (.*?) \|.* \| (.*) \|$/gm), (row) => {
    const [, command = "", cell = ""] = row;
    fields = cell.startsWith("the same") ? `${fields}, ${cell}` : cell;
    return { command, fields };
  });
}

function textAt(where: Fields[0]): string {
  if (typeof where === "string") {
    const row = ROWS.find(({ command }) => command.startsWith(where));
    if (row === undefined) throw new Error(`the page has no row "${where}"`);
    return row.fields;
  }
  const [start, end] = [PAGE.indexOf(where[0]), PAGE.indexOf(where[1], PAGE.indexOf(where[0]))];
  if (start === -1 || end === -1) throw new Error(`the page lacks ${JSON.stringify(where)}`);
  return PAGE.slice(start, end);
}

/** The names in code spans, without options, references to other commands, and exceptions. */
function fieldsIn(text: string): readonly string[] {
  return Array.from(text.matchAll(/((?:those of|as|but|without) )?`([^`]+)`/g)).flatMap(
    ([, reference, span = ""]) =>
      reference === undefined && /^(?:\w+$|[[{])/.test(span) ? (span.match(/\w+/g) ?? []) : [],
  );
}
