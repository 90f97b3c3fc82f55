/*
 * Turns a page of the manual into a script for bash that types it from top to bottom, and ends at the first step that fails.
 */
import type { Scene } from "./scenes.ts";

/** A page, ready to run. */
export interface PageScript {
  readonly text: string;
  readonly typedCount: number;
  /** Why each of the other blocks is left out. */
  readonly leftOut: readonly string[];
}

const BLOCK = /^```(\w*)\n([^]*?)^```$|(?<=\n\n)((?: {4}.*\n)+)/gm;
const LANGUAGES = new Set(["sh", "console", "js", "ts"]);
const PRINTED = "printed.txt";

/** @throws Error if the scene names something that the page no longer has. */
export function pageScript(page: string, scene: Scene): PageScript {
  const { given = "", standIns = {}, leftOut = {}, prints, section } = scene;
  const stale = [...Object.keys(standIns), ...Object.keys(leftOut)].find((text) => !page.includes(text));
  if (stale !== undefined) throw new Error(`its scene names ${JSON.stringify(stale)}, which the page lacks`);

  const [steps, reasons]: [string[], string[]] = [[], []];
  for (const [, language = "sh", fenced, indented = ""] of sectionOf(page, section).matchAll(BLOCK)) {
    if (!LANGUAGES.has(language)) continue;
    const written = fenced ?? indented.replaceAll(/^ {4}/gm, "");
    const [, reason] = Object.entries(leftOut).find(([text]) => written.includes(text)) ?? [];
    const block = Object.entries(standIns).reduce((text, [from, to]) => text.replaceAll(from, to), written);
    if (reason !== undefined) reasons.push(reason);
    else if (language === "sh") steps.push(commands(block));
    else if (language === "console") steps.push(dialogue(block));
    else steps.push(program(block, page, scene));
  }
  const checks =
    prints === undefined
      ? []
      : [
          `printed=$(paste -s -d ' ' ${PRINTED}); echo "$printed"`,
          ...prints.map((text) => `grep -qFf - <(echo "$printed") ${hereDocument(`${text}\n`)}`),
        ];
  // The page's first job must be %1.
  const text = ["set -ev", "ip link set lo up", `(:\n${commands(given)}\n)`, ...steps, ...checks].join("\n");
  return { text, typedCount: steps.length, leftOut: reasons };
}

function sectionOf(page: string, heading: string | undefined): string {
  if (heading === undefined) return page;
  const section = page.split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined)
    throw new Error(`its scene names the section "${heading}", which the page lacks`);
  return section;
}

/** A reader waits for the first line of a command in the background, and for the end of one that was stopped. */
function commands(block: string): string {
  return block
    .replaceAll(
      /^(holdfast .*) &(?: +#.*)?$/gm,
      (_, command: string) =>
        `said=$(mktemp -p .); ${command} >$said &\nuntil [ -s $said ]; do kill -0 $!; sleep 0.05; done`,
    )
    .replaceAll(/^kill (%\d|\$!).*/gm, "kill $1; wait $1");
}

/** Each command must print what the page shows. */
function dialogue(block: string): string {
  return Array.from(
    block.matchAll(/^\$ (.*)\n((?:(?!\$ ).*\n)*)/gm),
    ([, command = "", output = ""]) => `diff - <({ ${command}\n} 2>&1) ${hereDocument(output)}`,
  ).join("\n");
}

/** A program runs where it stands, unless the page has a command for it. A fragment runs within the scene's program. */
function program(block: string, page: string, scene: Scene): string {
  const { prints, args = prints === undefined ? "" : `>>${PRINTED}`, argsOf = {}, before = "" } = scene;
  const [, file = "program.mjs"] = /^\/\/ (?:node )?(\S+\.mjs)/.exec(block) ?? [];
  const isWhole = /^import /m.test(block);
  const source = isWhole
    ? block
    : [
        'import { openVolume } from "holdfast";',
        ...(block.includes("const volume")
          ? [block]
          : ['const volume = await openVolume("volume.hf");', before, `{${block}}`]),
        "await volume.close();\n",
      ].join("\n");
  const saved = `cat >${file} ${hereDocument(source)}`;
  return page.includes(`\nnode ${file}`) ? saved : `${saved}\nnode ${file} ${argsOf[file] ?? args}`;
}

function hereDocument(text: string): string {
  return `<<'END_OF_BLOCK'\n${text}END_OF_BLOCK`;
}
