/* Writes the code of the installed package: the library with its entries in each module format, and the command, which shares the library's scripts. */
import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { OutputChunk, Plugin } from "rolldown";
import { ENTRIES, FORMATS } from "../entries.ts";
import { ROOT } from "../workspace.ts";
import { billOfMaterials, bundledLibraries, licencesOf } from "./bundled-libraries.ts";
import { AS_SCRIPT, BUNDLED, IMPORTED, ownChunks, scriptsOf, wholeOf } from "./chunks.ts";
import { codeFile, entryFile, requiredCode } from "./entry-files.ts";
import { type Placement, recordedPlacement } from "./first-modules.ts";
import { type Layout, LOADER_FOLDER, readLayout } from "./layout.ts";

/**
 * Fills a package's `dist`, and gives the path of the command.
 *
 * @param programs - The files of further commands, by name. Each becomes `NAME.cjs` beside the command.
 * @param plugins - Change the code, for a test that needs another build.
 * @throws Error for an import that would not work where it is installed, and for a library that is both bundled and installed.
 */
export async function writePackageCode(
  dist: string,
  programs: Readonly<Record<string, string>> = {},
  plugins: readonly Plugin[] = [],
  place: Placement = recordedPlacement(),
): Promise<string> {
  const commands = { holdfast: join(ROOT, "apps/node/dist/main.js"), ...programs };
  const { library, command } = await ownChunks(commands, plugins, place);
  const layout = await readLayout();
  const libraryFiles = await writeLibrary(dist, library, layout);
  const commandFiles = command.flatMap(({ moduleIds }) => moduleIds);
  writeFileSync(
    join(dist, "bundled.cdx.json"),
    billOfMaterials(bundledLibraries([...libraryFiles, ...commandFiles])),
  );

  const folder = join(dist, "command");
  const licences = licencesOf(bundledLibraries(commandFiles));
  const { code } = await wholeOf(join(LOADER_FOLDER, "command.js"), {
    ...AS_SCRIPT,
    dynamicImportInCjs: true,
  });
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, layout.CODE_FILE), codeFile(scriptsOf(command), licences, layout));
  for (const name of Object.keys(commands))
    writeFileSync(join(folder, `${name}.cjs`), `#!/usr/bin/env node\n${code}`, { mode: 0o755 });
  return join(folder, "holdfast.cjs");
}

/** Resolves with the files of other libraries that it has bundled. */
async function writeLibrary(
  dist: string,
  chunks: readonly OutputChunk[],
  layout: Layout,
): Promise<readonly string[]> {
  const entries = chunks
    .map((chunk) => ({ fileName: chunk.fileName, exports: chunk.exports, peer: peerOf(chunk) }))
    .filter(({ fileName }) => basename(fileName, ".js") in ENTRIES);
  const loader = join(LOADER_FOLDER, "loader.js");
  const loaders = {
    module: await wholeOf(loader, { format: "module", comments: false }),
    commonjs: await wholeOf(loader, AS_SCRIPT),
  };
  const modules = scriptsOf(chunks).set(layout.LOADER, loaders.commonjs.code);
  const libraryFiles: string[] = [];
  for (const name of BUNDLED) {
    // A library in CommonJS has only a default export, which then becomes its `module.exports`.
    const { code, moduleIds } = await wholeOf(name, { ...AS_SCRIPT, exports: "auto" });
    modules.set(name, code);
    libraryFiles.push(...moduleIds);
  }
  const code = {
    module: codeFile(modules, licencesOf(bundledLibraries(libraryFiles)), layout),
    commonjs: requiredCode(layout),
  };

  for (const format of FORMATS) {
    const write = (name: string, text: string): void => writeFileSync(join(dist, format, name), text);
    mkdirSync(join(dist, format), { recursive: true });
    write("package.json", `${JSON.stringify({ type: format, sideEffects: false })}\n`);
    write(layout.LOADER, loaders[format].code);
    write(layout.CODE_FILE, code[format]);
    for (const entry of entries) write(entry.fileName, entryFile(entry, format, layout));
  }
  return libraryFiles;
}

/** The package that a chunk needs from outside. Only the file of an entry can pass one in. */
function peerOf({ name, imports }: OutputChunk): string | undefined {
  const peers = imports.filter(
    (specifier) => !/^(?:_|node:)/.test(specifier) && ![...BUNDLED, ...IMPORTED].includes(specifier),
  );
  if (peers.length > (name in ENTRIES ? 1 : 0))
    throw new Error(`the chunk ${name} imports ${peers.join(" and ")}: add a package to IMPORTED or BUNDLED`);
  return peers[0];
}
