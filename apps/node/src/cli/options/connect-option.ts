/* `--connect ADDRESS` replaces the volume argument. It may come before or after the command's name. */
import { isMemberAddress } from "@holdfast/remote";
import { UsageError } from "@holdfast/text";
import type { Command } from "commander";

const FLAG = "--connect";

/** Shows the option in the help. */
export function addConnectOption(program: Command): void {
  program.option(
    "--connect <addresses>",
    "in place of a command's <url>: members at tls://HOST:PORT,…; the key is in HOLDFAST_KEY_FILE or HOLDFAST_KEY",
  );
}

/** The words with the address as the first argument of their command. */
export function withConnect(program: Command, typed: readonly string[]): string[] {
  const words = [...typed];
  const place = placeOfFlag(program, words);
  if (place < 0) return words;
  const [flag = ""] = words.splice(place, 1);
  const [address = ""] = flag === FLAG ? words.splice(place, 1) : [flag.slice(FLAG.length + 1)];
  if (!isMemberAddress(address))
    throw new UsageError("--connect takes tls://HOST:PORT, or several with commas between them");
  if (placeOfFlag(program, words) >= 0)
    throw new UsageError("--connect is given twice: put a comma between the addresses");
  const path = commandsOf(program, words);
  const first = path.at(-1)?.registeredArguments[0];
  // The parser reports a missing or misspelt command.
  if (first === undefined) return words;
  if (first.name() !== "url")
    throw new UsageError(`"${words.slice(0, path.length).join(" ")}" takes no --connect`);
  return words.toSpliced(path.length, 0, address);
}

/** The word is not an option after "--", or as the value of another option. */
function placeOfFlag(program: Command, words: readonly string[]): number {
  const options = commandsOf(program, words).at(-1)?.options ?? [];
  for (let index = 0; index < words.length && words[index] !== "--"; index += 1) {
    const word = words[index] ?? "";
    if (word === FLAG || word.startsWith(`${FLAG}=`)) return index;
    if (options.some(({ long, required }) => required && long === word)) index += 1;
  }
  return -1;
}

/** The commands that the first words name. */
function commandsOf(parent: Command, [word = "", ...rest]: readonly string[]): readonly Command[] {
  const command = parent.commands.find((each) => each.name() === word || each.aliases().includes(word));
  return command === undefined ? [] : [command, ...commandsOf(command, rest)];
}
