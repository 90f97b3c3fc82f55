/** One replacement in a source file. */
export interface Edit {
  /** The path from the root of the repository. */
  readonly file: string;
  /** Code without comments that occurs exactly once in the file. */
  readonly text: string;
  readonly replacement: string;
  /** Another file, whose code has the names that only the replacement uses. */
  readonly namesFrom?: string;
}

/** A change of the source that takes one safety rule out. */
export interface Mutation {
  readonly rule: string;
  /** What the changed code does wrong. */
  readonly omission: string;
  readonly edits: readonly Edit[];
}

/**
 * Returns the source with the edit applied.
 *
 * @throws Error unless the edit's text occurs exactly once.
 */
export function applyEdit(source: string, { file, text, replacement }: Edit): string {
  const parts = source.split(text);
  if (parts.length === 2) return parts.join(replacement);
  throw new Error(
    `${file} contains \`${text}\` ${parts.length - 1} times, not once: update tooling/mutants/src/mutations.ts`,
  );
}
