/*
 * Installs the tarball in an empty folder, types each page for users there, and runs the examples.
 *
 *     npm run manual [-- PAGE…]
 *
 * A PAGE is the end of a path: `guide/items.md` is one page, and `items.md` each page of that name.
 * Each page has a network and processes of its own, so its ports are free, it reaches no other host, and nothing outlives it.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { NewMachine } from "../new-machine.ts";
import { readManifest, ROOT, tarballOf } from "../workspace.ts";
import { pageScript } from "./page-script.ts";
import { SCENES } from "./scenes.ts";

/** The path of each page below `docs`. */
const PAGES = ["guide", "programs", "hosts", "copies", "reference"].flatMap((reader) =>
  readdirSync(join(ROOT, "docs", reader))
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${reader}/${name}`),
);
const EXAMPLES = "examples";
const PAGE_SECONDS = "120";
const KEEP_WARNINGS = "export NODE_REDIRECT_WARNINGS=$PWD.warnings; : >$NODE_REDIRECT_WARNINGS";
/** Only those that blame the program. Others, such as that of a slow opening, depend on the machine. */
const REFUSE_WARNINGS = "! grep -F -e '[mistake.' -e '[value.' $NODE_REDIRECT_WARNINGS";
/** What pages import beside Holdfast. It is installed in the versions of these folders. */
const OTHER_PACKAGES = [
  "apps/bench/node_modules/classic-level",
  ...[
    "@fastify/cookie",
    "@fastify/session",
    "cache-manager",
    "express",
    "express-rate-limit",
    "express-session",
    "fastify",
    "keyv",
    "socket.io",
    "unstorage",
  ].map((name) => `packages/adapters/node_modules/${name}`),
  "packages/database/node_modules/zod",
];
const NAMESPACES = [
  ...(process.getuid?.() === 0 ? [] : ["--map-root-user"]),
  "--net",
  "--pid",
  "--mount-proc",
  "--kill-child",
];

if (spawnSync("unshare", [...NAMESPACES, "ip", "link"]).status !== 0) {
  console.log(
    "SKIP 1 the manual # it needs unshare, ip, and the right to make namespaces\n0 passed, 0 failed, 1 skipped",
  );
  process.exit(0);
}

const stale = Object.keys(SCENES).find((name) => !PAGES.includes(name));
if (stale !== undefined) throw new Error(`there is a scene for ${stale}, but no such page`);
const waiting = process.argv.length > 2 ? process.argv.slice(2).flatMap(pagesNamed) : [EXAMPLES, ...PAGES];
const machine = new NewMachine([dirname(process.execPath)]);
const modules = join(machine.project, "node_modules");
const count = { passed: 0, failed: 0, skipped: 0 };
try {
  const others = OTHER_PACKAGES.map(readManifest).map(({ name, version }) => `${name}@${version}`);
  await machine.run("npm", "install", tarballOf(readManifest(".")), ...others);
  await Promise.all([tryWaiting(), tryWaiting()]);
} finally {
  machine.remove();
}
const skipped = count.skipped > 0 ? `, ${count.skipped} skipped` : "";
console.log(`on Node.js ${process.versions.node}\n${count.passed} passed, ${count.failed} failed${skipped}`);
process.exitCode = count.failed === 0 ? 0 : 1;

function pagesNamed(end: string): readonly string[] {
  const names = [EXAMPLES, ...PAGES].filter((name) => `/docs/${name}`.endsWith(join("/", end)));
  if (names.length === 0) throw new Error(`the manual has no page ${end}`);
  return names;
}

async function tryWaiting(): Promise<void> {
  for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
    const test = name === EXAMPLES ? "tooling/examples/test/applications.long.test.ts" : SCENES[name]?.test;
    const startedMs = performance.now();
    try {
      const typed =
        test === undefined || SCENES[name]?.section !== undefined ? await typePage(name) : undefined;
      const tested = test === undefined ? undefined : await runTest(test);
      const outcome = [typed, tested].filter((part) => part !== undefined).join(", ");
      if (outcome === "") continue;
      console.log(`passed in ${Math.round((performance.now() - startedMs) / 1000)} s: ${name}: ${outcome}`);
    } catch (error) {
      count.failed += 1;
      console.error(`FAIL ${name}\n${String(error).slice(-3000)}`);
    }
  }
}

/** Undefined for a page with nothing to type. */
async function typePage(name: string): Promise<string | undefined> {
  const path = join(ROOT, "docs", name);
  const { text, typedCount, leftOut } = pageScript(readFileSync(path, "utf8"), SCENES[name] ?? {});
  for (const reason of leftOut) console.log(`left out: a block of ${name}: ${reason}`);
  if (typedCount === 0) return undefined;
  const folder = name.replace("/", "-");
  mkdirSync(join(machine.project, folder));
  // A page has no network, and Node.js would parse those certificates at each start.
  machine.write(
    `${folder}.sh`,
    `unset NODE_EXTRA_CA_CERTS; PATH=$PWD/node_modules/.bin:$PATH; cd ${folder}; export XDG_RUNTIME_DIR=$PWD XDG_STATE_HOME=$PWD\n${KEEP_WARNINGS}\n${text}\n${REFUSE_WARNINGS}\n`,
  );
  await machine.run(
    "timeout",
    "--signal=KILL",
    PAGE_SECONDS,
    "unshare",
    ...NAMESPACES,
    "bash",
    `${folder}.sh`,
  );
  count.passed += 1;
  return `${typedCount} typed`;
}

async function runTest(file: string): Promise<string> {
  const vitest = [
    join(ROOT, "node_modules/vitest/vitest.mjs"),
    "run",
    "--root",
    ".",
    "--config",
    "tooling/vitest/workspace.config.ts",
  ];
  const output = await machine.run(
    "env",
    "--chdir",
    ROOT,
    `INSTALLED_PACKAGES=${modules}`,
    process.execPath,
    ...vitest,
    file,
  );
  const closing = /^(\d+) passed, 0 failed(?:, (\d+) skipped)?$/m.exec(output);
  if (closing === null) throw new Error(`the tests ended without their counts:\n${output}`);
  for (const line of output.match(/^SKIP .*/gm) ?? []) console.log(line);
  count.passed += Number(closing[1]);
  count.skipped += Number(closing[2] ?? 0);
  return closing[0];
}
