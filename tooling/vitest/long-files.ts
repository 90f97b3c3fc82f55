/*
 * Gives each test of a file named `*.long.test.ts` the tag `long`.
 */
import { TestRunner } from "vitest";

/** Call it before the file is loaded: tests take the tags of their file when they are declared. */
export function tagLongFile(): void {
  const { file } = TestRunner.getCurrentSuite();
  if (file?.filepath.endsWith(".long.test.ts")) file.tags = ["long"];
}
