/* `holdfast export`: a dataset as the JSON lines that `import` reads. */
import { devicePath } from "@holdfast/block-device";
import { visibleJson } from "@holdfast/environment";
import { modeOfCopy } from "../../file-privacy.ts";
import { pinnedSource } from "../find-moments.ts";
import { print, writeOut } from "../output.ts";
import { type ReachOptions, withReadAccess } from "../reach.ts";
import { toExported } from "../record-format.ts";
import { writeWholeFile } from "../whole-file.ts";
import type { ItemsTarget } from "./items.ts";

/** Writes a new file, or standard output for `-`. */
export async function runExport(target: ItemsTarget, path: string, reach: ReachOptions): Promise<void> {
  if (path === "-") {
    await writeLines(target, reach, (text) => writeOut(process.stdout.isTTY ? visibleJson(text) : text));
    return;
  }
  const mode = modeOfCopy({ source: devicePath(target.url), target: path });
  // Half an export looks like a whole one.
  const records = await writeWholeFile({ path, mode, replaces: false }, (write) =>
    writeLines(target, reach, (text) => write(text).then(() => true)),
  );
  const { dataset, isJson } = target;
  await print(isJson, { records, dataset, path }, [`exported ${records} records of "${dataset}" to ${path}`]);
}

/** Gives the number of lines. `write` gives false once its reader has left. */
function writeLines(
  { url, dataset }: ItemsTarget,
  reach: ReachOptions,
  write: (text: string) => Promise<boolean>,
): Promise<number> {
  return withReadAccess(url, reach, async (access) => {
    let count = 0;
    for await (const page of access.pages(await pinnedSource(access, dataset), {})) {
      const lines = page
        // Imported, an ephemeral item would outlive its member.
        .filter(({ ephemeral }) => ephemeral !== true)
        .map((entry) => `${JSON.stringify({ ...toExported(entry), expiresAtMs: entry.expiresAtMs })}\n`);
      if (!(await write(lines.join("")))) break;
      count += lines.length;
    }
    return count;
  });
}
