/*
 * The passwords and keys among the words of a call. They are kept out of the list of processes, and out of errors, warnings and logs.
 *
 * Other users can read the words until `hideSecrets` has run. Only the environment and files keep a secret from the first moment.
 */
import { HIDDEN, withoutKey, withoutPasswords, withoutSecrets } from "@holdfast/environment/internal";

// An import would run the lazy getters of that module while the secrets are still shown.
const { existsSync } = process.getBuiltinModule("node:fs");

/** Gives a second process of this program the words that its command line must not show. */
const WORDS_VARIABLE = "HOLDFAST_CALL_WORDS";

/** Maps each word with a secret to its redacted form. */
const secrets = new Map<string, string>();

/** Notes the secrets of this process's call, and overwrites its command line if there are any. */
export function hideSecrets(words: readonly string[]): void {
  secrets.clear();
  const shown = words.map((word, index) => {
    const [option, value] = partsOf(word, words[index - 1]);
    const plain = shownValue(option, value);
    if (plain !== value) secrets.set(value, plain);
    return word.slice(0, word.length - value.length) + plain;
  });
  if (secrets.size > 0) process.title = ["holdfast", ...shown].join(" ");
}

/** Lets messages quote these words: the key of an item may look like an address. */
export function treatAsData(words: readonly unknown[]): void {
  for (const word of words) if (typeof word === "string") secrets.delete(word);
}

/** A message without the secrets of the call. */
export function concealed(text: string): string {
  let shown = text;
  for (const [word, plain] of [...secrets].toSorted(([one], [other]) => other.length - one.length))
    shown = shown.split(word).join(plain).split(inJson(word)).join(inJson(plain));
  return withoutPasswords(shown);
}

/** The same for each string of a JSON text. */
export function concealedJson(json: string): string {
  if (secrets.size === 0 && !json.includes("@")) return json;
  return json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"/g, (literal) =>
    JSON.stringify(concealed(String(JSON.parse(literal)))),
  );
}

/** The command line for a second process of this program. Words with secrets reach it through the environment instead. */
export function wordsForChild(words: readonly string[]): readonly string[] {
  if (secrets.size === 0) return words;
  process.env[WORDS_VARIABLE] = JSON.stringify(words);
  return words.map(concealed);
}

/** The words that {@link wordsForChild} has left for this process, if any. Its own children do not get them. */
export function inheritedWords(): readonly string[] | undefined {
  const text = process.env[WORDS_VARIABLE];
  delete process.env[WORDS_VARIABLE];
  return text === undefined ? undefined : (JSON.parse(text) as unknown[]).map(String);
}

function partsOf(word: string, former: string | undefined): readonly [option: string, value: string] {
  const [, option = former ?? "", value = word] = /^(--?[\w-]+)=(.*)$/s.exec(word) ?? [];
  return [option, value];
}

function shownValue(option: string, value: string): string {
  // A header that is malformed is refused at once, and no message quotes it.
  if (option === "--header" && /^[\w.-]+:./s.test(value)) return value.replace(/:.*/s, `: ${HIDDEN}`);
  if (option === "--key-file" && !existsSync(value)) return withoutKey(value);
  return withoutSecrets(value);
}

function inJson(text: string): string {
  return JSON.stringify(text).slice(1, -1);
}
