import { visible } from "./visible-text.ts";
import { utf8 } from "../runtime/web-globals.ts";

/** Writes words as every POSIX shell reads them, for programs that hand their words to a shell. */
export function quoteForShell(words: readonly string[]): string {
  return words.map(quoteWord).join(" ");
}

/**
 * Formats a command that a user can copy from a message. A terminal control character is written as its bytes in `$'…'`, so the command
 * is displayed as text and keeps its meaning in bash, zsh and ksh.
 */
export function suggestedCommand(words: readonly string[]): string {
  return words.map((word) => (visible(word) === word ? quoteWord(word) : quoteBytes(word))).join(" ");
}

/** A path that no command takes for an option. */
export function pathOperand(path: string): string {
  return path.startsWith("-") ? `./${path}` : path;
}

function quoteWord(word: string): string {
  // zsh expands a word that begins with "=".
  return /^(?!=)[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

function quoteBytes(word: string): string {
  const escaped = word.replaceAll(/[^\w @%+=:,./#-]/gu, (character) =>
    Array.from(utf8.encode(character), (byte) => `\\${byte.toString(8).padStart(3, "0")}`).join(""),
  );
  return `$'${escaped}'`;
}
