/* A problem in one sentence. Visitors of the status page must not read text that a program has given, such as the name of a lock. */

/** A sentence that has such text comes with an open form that lacks it. Only the names of queues and datasets need none. */
export type Warning = string | { readonly text: string; readonly openText: string };

/** The sentence for an operator. */
export function textOf(warning: Warning): string {
  return typeof warning === "string" ? warning : warning.text;
}

/** The sentence for everybody. */
export function openTextOf(warning: Warning): string {
  return typeof warning === "string" ? warning : warning.openText;
}

/** A sentence that quotes `given`. Its open form has `standIn` in that place. */
export function quoting(
  { given, standIn }: Readonly<Record<"given" | "standIn", string>>,
  sentence: (quoted: string) => string,
): Warning {
  return { text: sentence(given), openText: sentence(standIn) };
}

/** A sentence that quotes the message of an error, which may quote stored data. */
export function withCause(given: string, sentence: (cause: string) => string): Warning {
  return quoting({ given, standIn: '"holdfast status" shows the cause' }, sentence);
}
