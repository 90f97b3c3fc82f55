/*
 * Records a built release as `released/VERSION.txt` and `released/VERSION.d.ts`. A further release of one version is VERSION+COMMIT.
 *
 *     npm run surface -- FOLDER COMMIT
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { recordTypes } from "./declarations.ts";
import { recordSurface } from "./record.ts";

const [folder, commit] = process.argv.slice(2);
if (folder === undefined || commit === undefined)
  throw new TypeError("usage: npm run surface -- FOLDER COMMIT");
const root = resolve(folder);
const manifest = readFileSync(join(root, "apps", "node", "package.json"), "utf8");
const { version } = JSON.parse(manifest) as { readonly version: string };
const name = existsSync(recordOf(`${version}.txt`)) ? `${version}+${commit}` : version;

keep("txt", `# ${title("what programs and scripts may rely on")}`, (await recordSurface(root)).join("\n"));
keep("d.ts", `// ${title("the types of documented names")}`, recordTypes(root));

function title(subject: string): string {
  return `Holdfast ${version}, commit ${commit}: ${subject}. Made by \`npm run surface\`.`;
}

function keep(extension: string, header: string, text: string): void {
  // The record of a release is never replaced.
  writeFileSync(recordOf(`${name}.${extension}`), `${header}\n${text}\n`, { flag: "wx" });
}

function recordOf(file: string): URL {
  return new URL(`../released/${file}`, import.meta.url);
}
