/* What the package `holdfast` may contain, however it was packed. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { deadLinks, filesIn } from "../page-links.ts";
import { readmeProblems } from "./packed-readme.ts";

/** Each deploy of each user carries the package. */
const UNPACKED_BYTES_MAX = 14_000_000;

/** Pages for contributors. */
const INTERNAL_PAGE = /^(?:docs\/internals\/|(?:ARCHITECTURE|CONTRIBUTING|(?:packages|tooling)\/.*)\.md$)/;

/** Describes what is wrong with the package that is unpacked in this folder. */
export function contentProblems(folder: string): readonly string[] {
  const files = filesIn(folder).filter((file) => !file.startsWith("dist/bytecode-"));
  const bytes = files.reduce((sum, file) => sum + statSync(join(folder, file)).size, 0);
  return [
    ...(bytes > UNPACKED_BYTES_MAX
      ? [`the package has ${bytes} bytes, more than ${UNPACKED_BYTES_MAX}`]
      : []),
    ...files.filter((file) => INTERNAL_PAGE.test(file)).map((file) => `${file} is an internal page`),
    ...readmeProblems(readFileSync(join(folder, "README.md"), "utf8")),
    ...deadLinks(folder),
  ];
}
