/* Writes the code of the installed package: the library in each module format, and the command, which shares the library's scripts. */
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { OutputChunk, Plugin } from "rolldown";
import { ENTRIES, FORMATS } from "../entries.ts";
import { licencesOf } from "../licences.ts";
import { ROOT } from "../workspace.ts";
import { AS_SCRIPT, LIBRARIES, ownChunks, scriptsOf, wholeOf } from "./chunks.ts";
import { CODE_FILE, LOADER } from "./code.ts";
import { codeFile, entryFile } from "./entry-files.ts";

/**
 * Fills a package's `dist`, and gives the path of the command.
 *
 * @param programs - The files of further commands, by name. Each becomes `NAME.cjs` beside the command.
 * @param plugins - Change the code, for a test that needs another build.
 * @throws Error for an import that would not work where it is installed.
 */
export async function writePackageCode(
  dist: string,
  programs: Readonly<Record<string, string>> = {},
  plugins: readonly Plugin[] = [],
): Promise<string> {
  const commands = { holdfast: join(ROOT, "apps/node/dist/main.js"), ...programs };
  const { library, command } = await ownChunks(commands, plugins);
  await writeLibrary(dist, library);

  const folder = join(dist, "command");
  const licences = licencesOf(command.flatMap(({ moduleIds }) => moduleIds));
  const { code } = await wholeOf(join(ROOT, "tooling/dev/dist/module/command.js"), AS_SCRIPT);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, CODE_FILE), codeFile(scriptsOf(command), licences, "module"));
  for (const name of Object.keys(commands))
    writeFileSync(join(folder, `${name}.cjs`), `#!/usr/bin/env node\n${code}`, { mode: 0o755 });
  return join(folder, "holdfast.cjs");
}

async function writeLibrary(dist: string, chunks: readonly OutputChunk[]): Promise<void> {
  const entries = chunks
    .map((chunk) => ({ fileName: chunk.fileName, exports: chunk.exports, peer: peerOf(chunk) }))
    .filter(({ fileName }) => basename(fileName, ".js") in ENTRIES);
  const loader = join(ROOT, "tooling/dev/dist/module/loader.js");
  const loaders = {
    module: await wholeOf(loader, { format: "module", comments: false }),
    commonjs: await wholeOf(loader, AS_SCRIPT),
  };
  const modules = scriptsOf(chunks).set(LOADER, loaders.commonjs.code);
  const libraryFiles: string[] = [];
  for (const name of LIBRARIES) {
    // A library in CommonJS has only a default export, which then becomes its `module.exports`.
    const { code, moduleIds } = await wholeOf(name, { ...AS_SCRIPT, exports: "auto" });
    modules.set(name, code);
    libraryFiles.push(...moduleIds);
  }

  for (const format of FORMATS) {
    const write = (name: string, text: string): void => writeFileSync(join(dist, format, name), text);
    mkdirSync(join(dist, format), { recursive: true });
    write("package.json", `${JSON.stringify({ type: format, sideEffects: false })}\n`);
    write(LOADER, loaders[format].code);
    write(CODE_FILE, codeFile(modules, licencesOf(libraryFiles), format));
    for (const entry of entries) write(entry.fileName, entryFile(entry, format));
  }
}

/** The package that a chunk needs from outside. Only the file of an entry can pass one in. */
function peerOf({ name, imports }: OutputChunk): string | undefined {
  const peers = imports.filter(
    (specifier) => !/^(?:_|node:)/.test(specifier) && !LIBRARIES.includes(specifier),
  );
  if (peers.length > (name in ENTRIES ? 1 : 0))
    throw new Error(`the chunk ${name} imports ${peers.join(" and ")}: add a package to LIBRARIES`);
  return peers[0];
}
