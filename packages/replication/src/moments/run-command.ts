/* The commands that advice about a restore offers. */
import { suggestedCommand, utf8 } from "@holdfast/environment";
import type { SettledOptions } from "../run/options.ts";

/** The options that a mark may suggest. Another host may have written the mark, so none of them starts a program or destroys data. */
const HARMLESS =
  /^--(initial|snapshots|only|except|no-children|newest-only|mixed|key-file|skip-(store|(taken|missing)-objects))$/;

/** Half of what the value of a property may have. */
const WORDS_BYTES_MAX = 512;

/** What a mark records of a restore's command: all but the target, or nothing if that is too long. */
export function restoreWords(commandWords: readonly string[]): readonly string[] {
  const words = commandWords.toSpliced(1, 1);
  return utf8.encode(JSON.stringify(words)).length <= WORDS_BYTES_MAX ? words : [];
}

/** The command of this run with further options, in backticks. */
export function commandWith({ commandWords }: SettledOptions, more: readonly string[]): string {
  const at = more.includes("--snapshots") ? commandWords.indexOf("--snapshots") : -1;
  return quoted(["replicate", ...(at < 0 ? commandWords : commandWords.toSpliced(at, 2)), ...more]);
}

/** The commands that restore the source of this run from its target. */
export function restoringCommands({ commandWords, source }: SettledOptions): string {
  const [from = "", to = "", ...options] = commandWords;
  const reach = options.flatMap((word, at) =>
    /^--(key-file|ssh|remote-command|listen)$/.test(word) ? options.slice(at, at + 2) : [],
  );
  // Without its slash, a missing folder with a dot in its name would become a file.
  const lacksSlash = source.nameOf("").endsWith("/volume.hf") && !/(\/|#|volume\.hf)$/.test(from);
  const place = lacksSlash ? `${from}/` : from;
  const promote = /^(ssh|tls):/.test(place) ? "promote it on its host" : quoted(["promote", place]);
  return `${quoted(["replicate", to, place, "--initial", "all", ...reach])}, then ${promote}`;
}

/** The command that goes on with the restore that a mark names; undefined if it has other options. */
export function resumingCommand(restore: readonly string[], url: string): string | undefined {
  const [source, ...options] = restore;
  if (source === undefined || restore.some((word) => word.startsWith("-") && !HARMLESS.test(word)))
    return undefined;
  return quoted(["replicate", source, url, ...options]);
}

/** A command of `holdfast`, in backticks. */
export function quoted(words: readonly string[]): string {
  return `\`${suggestedCommand(["holdfast", ...words])}\``;
}
