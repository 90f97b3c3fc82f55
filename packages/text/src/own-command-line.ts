/* The command line of this process, as the system shows it to all users. */
const { readFileSync } = process.getBuiltinModule("node:fs");

/** The original words, saved before the command line is first overwritten. */
let kept: readonly Buffer[] | undefined;

/** Makes the list of processes show this text. {@link commandLine} still gives the true words. */
export function overwriteCommandLine(text: string): void {
  kept = commandLine();
  process.title = text;
}

/** All words of this process, including the program and its options. Undefined if the system does not provide them. */
export function commandLine(): readonly Buffer[] | undefined {
  if (kept !== undefined) return kept;
  let bytes: Buffer;
  try {
    bytes = readFileSync("/proc/self/cmdline");
  } catch {
    // Not Linux, or no /proc: the caller handles the missing words.
    return undefined;
  }
  const words: Buffer[] = [];
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(0, start);
    words.push(bytes.subarray(start, end < 0 ? bytes.length : end));
    start = end < 0 ? bytes.length : end + 1;
  }
  return words;
}
