/* Seeded tests run their first few programs in `npm test`, and the others among the long tests. */

export interface ProgramRange {
  /** The number of programs that come before these. */
  readonly firstProgram: number;
  readonly programsCount: number;
}

interface ProgramPart {
  readonly name: string;
  readonly tags: string[];
  /** This part of a test with `count` programs. It has at least one. */
  readonly rangeOf: (count: number) => ProgramRange;
}

const fewOf = (count: number): number => Math.ceil(count / 10);

const SPLIT: readonly ProgramPart[] = [
  { name: "the first programs", tags: [], rangeOf: (count) => range(0, fewOf(count)) },
  { name: "further programs", tags: ["long"], rangeOf: (count) => range(fewOf(count), count) },
];

const WHOLE: readonly ProgramPart[] = [
  { name: "all programs", tags: [], rangeOf: (count) => range(0, count) },
];

/** A run that sets `PROGRAMS` gets just that many. */
export const PROGRAM_PARTS: readonly ProgramPart[] = process.env["PROGRAMS"] === undefined ? SPLIT : WHOLE;

function range(firstProgram: number, end: number): ProgramRange {
  return { firstProgram, programsCount: Math.max(1, Math.ceil(end) - firstProgram) };
}
