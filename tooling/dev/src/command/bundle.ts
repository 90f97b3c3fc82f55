/*
 * Bundles the compiled command. Loading its modules one by one takes twenty times as long as Node.js takes to start.
 *
 * Node.js 20 takes bytecode for scripts only, so the chunks are scripts, which launcher.cts loads.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type OutputChunk, type Plugin, rolldown } from "rolldown";
import { ROOT } from "../workspace.ts";
import { licencesOf } from "../licences.ts";

/** What to bundle, and where to. */
export interface CommandBundle {
  /** Gets `holdfast.cjs` and the files that it loads. */
  readonly target: string;
  /** Further programs, which share the chunks; each becomes `NAME.cjs`. */
  readonly programs?: Readonly<Record<string, string>>;
  /** The file that `import.meta.url` names, from `target`. */
  readonly modulePath: string;
}

const MAIN = join(ROOT, "apps/node/dist/main.js");

/** Writes the bundle with bytecode for this Node.js, and gives the path of the command. */
export async function bundleCommand(settings: CommandBundle): Promise<string> {
  const { target, programs = {} } = settings;
  const chunks = await chunksOf(settings);

  mkdirSync(join(target, "chunks"), { recursive: true });
  for (const { fileName, code } of chunks) {
    const script = `(function (exports, require, module, launcher) {${code.replace(/^#!.*/, "")}\n})`;
    writeFileSync(join(target, "chunks", fileName), script);
  }
  for (const name of ["holdfast", ...Object.keys(programs)])
    writeFileSync(join(target, `${name}.cjs`), compiled("launcher.cjs"), { mode: 0o755 });
  writeFileSync(join(target, "compile.mjs"), compiled("compile.js"));
  writeFileSync(join(target, "LICENSES.txt"), licencesOf(chunks.flatMap(({ moduleIds }) => moduleIds)));

  const command = join(target, "holdfast.cjs");
  // The first run compiles.
  execFileSync(process.execPath, [command, "--version"]);
  return command;
}

async function chunksOf({ programs, modulePath }: CommandBundle): Promise<readonly OutputChunk[]> {
  const bundle = await rolldown({
    input: { holdfast: MAIN, ...programs },
    cwd: ROOT,
    platform: "node",
    resolve: { mainFields: ["module", "main"] },
    plugins: [throughLauncher(modulePath)],
  });
  try {
    const { output } = await bundle.generate({
      format: "cjs",
      strict: true,
      comments: false,
      dynamicImportInCjs: false,
    });
    return output.filter((file) => file.type === "chunk");
  } finally {
    await bundle.close();
  }
}

/** A script from bytecode has no URL and cannot import. The merge thread's program and optional packages stay outside the bundle. */
function throughLauncher(modulePath: string): Plugin {
  return {
    name: "through-launcher",
    transform: {
      filter: { code: /import\.meta\.url|\bimport\([\w\s/]/, id: { exclude: /[\\/]node_modules[\\/]/ } },
      handler: (code) =>
        code
          .replaceAll("import.meta.url", () => `launcher.urlOf(${JSON.stringify(modulePath)})`)
          .replaceAll(/\bimport\((?=[\w\s/])/g, "launcher.import("),
    },
  };
}

function compiled(name: string): string {
  const text = readFileSync(join(ROOT, "tooling/dev/dist/command", name), "utf8");
  return text.replace(/^\/\/# sourceMappingURL=.*$/m, "");
}
