/*
 * Commands tell their progress once they have run for a second or five. On a busy machine any of them does, so tests compare the rest.
 */
const SIZE = String.raw`[\d.]+ (?:B|[KMGT]iB)`;

const LINES = [
  String.raw`\{"progress":.*`,
  String.raw`.*(?:: |  )${SIZE}(?: of (?:about )?${SIZE} \(\d+ %\))?, ${SIZE}/s(?:, .* left)?`,
  String.raw`mkfs: \d+ of \d+ \(\d+ %\)`,
  String.raw`\d+ items so far`,
];

const PROGRESS = new RegExp(`^(?:${LINES.join("|")})\n`, "gm");

/** The output of a command without its lines of progress. */
export function withoutProgress(output: string): string {
  return output.replaceAll(PROGRESS, "");
}
