/* Warnings of the log, as commands print them. */

/** A logged warning as a sentence, with the command that fixes its cause. */
export function warningText(facts: object, message: string): string {
  return "remedy" in facts ? `${message}: run \`${String(facts.remedy)}\`` : message;
}
