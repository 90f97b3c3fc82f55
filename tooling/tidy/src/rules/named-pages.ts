/*
 * Messages and comments name pages by their paths, which no check of links sees.
 */
import { type Finding, lineAt, type SourceFile, withoutCode } from "../tree.ts";

const NAMED_PAGE = /(?<!\w\/|\w)(docs\/[\w/-]+\.(?:md|pml))(?:#([\w-]+))?/g;
/** Pages have links instead, and the records of releases never change. */
const SKIPPED = /\.md$/;
/** Tests name their made-up pages by one letter. */
const SAMPLE = /\/[a-z]\.md$/;
/** Installed releases print these paths, whatever the sources say by now. */
const PRINTED = ["docs/hosts/fencing.md", "docs/hosts/nfs.md", "docs/programs/upgrading.md"];

/** Each page that a source file or a released message names is there, with the heading that is named. */
export function namedPages(files: readonly SourceFile[]): readonly Finding[] {
  const texts = new Map(files.map(({ path, text }) => [path, text]));
  const isThere = (page: string, anchor: string | undefined): boolean => {
    const text = texts.get(page);
    return text !== undefined && (anchor === undefined || anchorsOf(text).includes(anchor));
  };
  return [
    ...PRINTED.filter((path) => !texts.has(path)).map((path) => ({
      path,
      line: 0,
      message: "is missing, and released messages name it",
    })),
    ...files
      .filter(({ path, text }) => !SKIPPED.test(path) && text.includes("docs/"))
      .flatMap(({ path, text }) =>
        [...text.matchAll(NAMED_PAGE)]
          .filter(([, page = "", anchor]) => !SAMPLE.test(page) && !isThere(page, anchor))
          .map(({ index, 0: name }) => ({
            path,
            line: lineAt(text, index),
            message: `names ${name}, which is not there`,
          })),
      ),
  ];
}

function anchorsOf(page: string): readonly string[] {
  return Array.from(withoutCode(page).matchAll(/^#+ (.+)$/gm), ([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );
}
