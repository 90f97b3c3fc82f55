/*
 * Mistakes in a call that every command refuses: repeated options, empty values, and the errors of the parser.
 */
import { HIDDEN } from "@holdfast/environment/internal";
import { UsageError } from "@holdfast/text";
import type { Command, CommanderError } from "commander";
import { treatAsData } from "../call-secrets.ts";

/** Options that mean something when they are empty. */
const MAY_BE_EMPTY: ReadonlySet<string> = new Set(["label", "prefix", "number", "if-equals"]);

/** Arguments that name a path. An empty one usually comes from a variable that is not set. */
const PLACES: ReadonlySet<string> = new Set(["url", "file", "folder"]);

/** Arguments and options that are the user's data, or name it. None of them is an address. */
const DATA = /^(?:keys?|value|names?|prefix|from|to|after|number|if-equals|if-version|label|property)$/;

/** Synonyms from other programs. The parser only suggests commands that are spelled alike, such as "get" for "set". */
const SYNONYMS: readonly (readonly string[])[] = [
  ["put", "set", "write", "insert", "upload", "cas", "setnx", "expire"],
  ["get", "read", "cat", "mget", "download"],
  ["del", "rm", "destroy", "drop", "release", "delete", "remove", "unset"],
  ["scan", "list", "ls", "keys", "range"],
  ["incr", "increment", "inc", "incrby", "decr"],
  ["create", "init", "new"],
  ["create", "mkfs", "format"],
  ["status", "info", "stat", "stats", "show"],
  ["rename", "mv", "move"],
  ["check", "fsck"],
  ["run", "start"],
];

/** Makes a command and its subcommands refuse such mistakes with {@link UsageError}. */
export function refuseMistakes(command: Command): void {
  command.exitOverride((error) => {
    throw isAnswer(error) ? error : mistakeOf(error, command);
  });
  refuseRepeats(command);
  command.hook("preAction", (_, called) => {
    if (called !== command) return;
    treatAsData(dataOf(command));
    refuseValues(command);
  });
  for (const inner of command.commands) refuseMistakes(inner);
}

/** True if the parser ended the call by printing the help or the version. No error message is needed then. */
function isAnswer(error: CommanderError): boolean {
  return error.exitCode === 0 || error.code === "commander.help";
}

/** Without this check, the later option would silently win. */
function refuseRepeats(command: Command): void {
  const given = new Set<string>();
  for (const option of command.options) {
    // An option whose default is a list may be repeated.
    const gathers = option.variadic || Array.isArray(option.defaultValue);
    const takesOne = (option.required || option.optional) && !gathers;
    if (!takesOne) continue;
    command.on(`option:${option.name()}`, () => {
      if (given.has(option.name())) throw new UsageError(`--${option.name()} is given twice: omit one`);
      given.add(option.name());
    });
  }
}

function dataOf(command: Command): readonly unknown[] {
  return [
    ...command.registeredArguments.map((one, index) => [one.name(), command.processedArgs[index]] as const),
    ...command.options.map((one) => [one.name(), command.getOptionValue(one.attributeName())] as const),
  ].flatMap(([name, value]): unknown => (DATA.test(name) ? value : []));
}

function refuseValues(command: Command): void {
  for (const [index, argument] of command.registeredArguments.entries()) {
    const value: unknown = command.processedArgs[index];
    if (argument.name() === "url" && typeof value === "string" && value.startsWith("memory:"))
      throw new UsageError(`${value} would end with this command: memory is for programs, give a path`);
    if (["store", "dataset"].includes(argument.name()) && value === "")
      throw new UsageError(`the ${argument.name()} is an empty string; is a variable not set?`);
    if (PLACES.has(argument.name()) && value === "")
      throw new UsageError(`the ${argument.name()} is an empty string: give a path; is a variable not set?`);
  }
  for (const option of command.options) {
    const value: unknown = command.getOptionValue(option.attributeName());
    if (value === "" && !MAY_BE_EMPTY.has(option.name()))
      throw new UsageError(`--${option.name()} is empty: omit it, or give it a value`);
  }
}

function mistakeOf(error: CommanderError, command: Command): UsageError {
  const [word = ""] = command.args;
  const meant = error.code === "commander.unknownCommand" ? synonymOf(word, command) : undefined;
  const message = (
    meant === undefined ? withoutValue(error, command) : `unknown command '${word}' (Did you mean ${meant}?)`
  )
    .replace(/^error: /, "")
    .replaceAll("\n", " ")
    .replace(/\.$/, "");
  const isGroup = command.commands.length > 0 && command.registeredArguments.length === 0;
  const hint = isGroup ? "lists the commands" : "shows what it takes";
  return new UsageError(`${message}; "${pathOf(command)} --help" ${hint}`, { cause: error });
}

/**
 * The parser quotes an unknown option with the value that is joined to it, and all arguments if there are too many. Any
 * of these may be a password.
 */
function withoutValue({ code, message }: CommanderError, command: Command): string {
  if (code === "commander.excessArguments") return message.replace(/(?<= but got \d+):.*/s, "");
  const [, word] = /^error: unknown option '(.*)'(?:\n\(Did you mean .*)?$/s.exec(message) ?? [];
  if (code !== "commander.unknownOption" || word === undefined) return message;
  const [name = ""] = /^--?[\w-]*/.exec(word) ?? [];
  const isLong = name.startsWith("--") || command.options.some(({ long }) => long === `-${name}`);
  const kept = isLong ? name : word.slice(0, 2);
  if (kept === word || /^-[\d.]+$/.test(word)) return message;
  const shown = `${kept}${word[kept.length] === "=" ? "=" : ""}${HIDDEN}`;
  return message.replace(`'${word}'`, () => `'${shown}'`);
}

function synonymOf(word: string, { commands }: Command): string | undefined {
  const names = SYNONYMS.find((words) => words.includes(word.toLowerCase()));
  return names?.find((name) => commands.some((command) => command.name() === name));
}

/** `holdfast dataset create` and the like. */
function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}
