/* Manual pages in man(7), from the declarations that also give `--help`. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { FileError } from "@holdfast/text";
import { RELEASE } from "@holdfast/volume/release";
import type { Command } from "commander";

/** Characters that roff would interpret, or would typeset as other characters that a shell does not accept. */
const ESCAPES: Readonly<Record<string, string>> = {
  "\\": "\\e",
  "-": "\\-",
  "'": "\\(aq",
  "`": "\\(ga",
  "~": "\\(ti",
  "^": "\\(ha",
};

/** Writes a page for the program and for each command below it, and returns the names of the files. */
export async function writeManPages(program: Command, directory: string): Promise<readonly string[]> {
  const pages = new Map(treeOf(program).map((command) => [`${nameOf(command)}.1`, pageOf(command)]));
  try {
    await mkdir(directory, { recursive: true });
    for (const [name, page] of pages) await writeFile(join(directory, name), page);
  } catch (error) {
    throw new FileError("write", directory, error);
  }
  return [...pages.keys()];
}

function pageOf(command: Command): string {
  const help = command.createHelp();
  const sections = {
    NAME: [roff(`${nameOf(command)} - ${command.description()}`)],
    SYNOPSIS: [roff(help.commandUsage(command))],
    ARGUMENTS: help
      .visibleArguments(command)
      .flatMap((one) => entry(help.argumentTerm(one), help.argumentDescription(one))),
    OPTIONS: help
      .visibleOptions(command)
      .flatMap((one) => entry(help.optionTerm(one), help.optionDescription(one))),
    COMMANDS: commandsOf(command).flatMap((one) => entry(`${nameOf(one)}(1)`, one.description())),
    NOTES: notesOf(command),
    "SEE ALSO": command.parent === null ? [] : [`.BR ${roff(nameOf(command.parent))} (1)`],
  };
  return [
    `.TH ${nameOf(command).toUpperCase()} 1 ${today()} "Holdfast ${RELEASE}" "Holdfast Manual"`,
    ".nh",
    ".ad l",
    ...Object.entries(sections).flatMap(([title, lines]) =>
      lines.length === 0 ? [] : [`.SH ${title}`, ...lines],
    ),
    "",
  ].join("\n");
}

function entry(term: string, description: string): readonly string[] {
  return [".TP", `\\fB${roff(term)}\\fR`, roff(description)];
}

/** The text that follows the lists in the help. Indented lines keep their layout. */
function notesOf(command: Command): readonly string[] {
  let text = "";
  command.configureOutput({ writeOut: (part) => void (text += part) }).outputHelp();
  const notes = text.replace(command.helpInformation(), "").trim();
  if (notes === "") return [];
  return [
    roff(notes)
      .replaceAll(/^ .*(?:\n .*)*/gm, ".nf\n$&\n.fi")
      .replaceAll(/\n{2,}/g, "\n.PP\n"),
  ];
}

function roff(text: string): string {
  return text
    .replaceAll(
      /[\\\-'`~^]|\P{ASCII}/gu,
      (character) =>
        ESCAPES[character] ?? `\\[u${character.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0")}]`,
    )
    .replaceAll(/^\./gm, "\\&.");
}

function treeOf(command: Command): readonly Command[] {
  return [command, ...commandsOf(command).flatMap(treeOf)];
}

/** Without hidden ones and "help". */
function commandsOf(command: Command): readonly Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((one) => command.commands.includes(one));
}

function nameOf(command: Command): string {
  return command.parent === null ? command.name() : `${nameOf(command.parent)}-${command.name()}`;
}

/** Reproducible builds set the date. */
function today(): string {
  const seconds = Number(process.env["SOURCE_DATE_EPOCH"]);
  return new Date(Number.isNaN(seconds) ? Date.now() : 1000 * seconds).toISOString().slice(0, 10);
}
