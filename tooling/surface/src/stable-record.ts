import { recordTypes } from "./declarations.ts";
import { stableEntries } from "./published.ts";

/** The text that the record of the entries `/stable` must have for this build. */
export function stableRecordOf(root: string): string {
  return `// The types of the entries /stable. Made by \`npm run surface\`.\n${recordTypes(stableEntries(root))}\n`;
}

/** The lines that `today` has less often than `record`. A new name loses no line. */
export function lostLines(record: string, today: string): readonly string[] {
  const left = Map.groupBy(today.split("\n"), (line) => line);
  return record.split("\n").filter((line) => left.get(line)?.pop() === undefined);
}
