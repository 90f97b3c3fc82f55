import { newlinesIn } from "./source-text.ts";
import type { SourceRecord } from "./source-record.ts";

/** Why a record is not JSON. Undefined if it is valid. */
export function jsonProblem({ text, line, where }: SourceRecord): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    // The message quotes the source with the ends of its lines, and counts from the beginning of the record.
    const reason = error.message
      .replace(/\s+/g, " ")
      .replace(/at position (\d+)(?: \(line.*)?$/, (_, position: string) => {
        const lines = newlinesIn(text.slice(0, Number(position)));
        return lines === 0 ? `at position ${position}` : `in line ${line + lines}`;
      });
    return `${where} is not JSON: ${reason}${/^\/[/*]/.test(text) ? "; JSON has no comments" : ""}`;
  }
}
