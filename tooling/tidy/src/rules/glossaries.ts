import { type Finding, lineAt, type SourceFile } from "../tree.ts";

const GLOSSARY = /^docs\/\w+\/glossary\.md$/;

/** A row below the head of a table. Brackets behind the word hold its name in other systems. */
const ROW = /^\| (?!word \||--- )(?<word>[^|(]+?)(?: \([^|]*\))? \| (?<meaning>.*) \|$/gm;

const NUMBERED = /(?:^|\s)\(\d\) /;

/** A word has one row in all glossaries together, and that row has one meaning. */
export function oneMeaning(files: readonly SourceFile[]): readonly Finding[] {
  const findings: Finding[] = [];
  const firstRows = new Map<string, string>();
  for (const { path, text } of files.filter((file) => GLOSSARY.test(file.path))) {
    for (const { groups, index } of text.matchAll(ROW)) {
      const word = groups?.["word"]?.toLowerCase() ?? "";
      const line = lineAt(text, index);
      const first = firstRows.get(word);
      if (first === undefined) firstRows.set(word, `${path}:${line}`);
      else findings.push({ path, line, message: `"${word}" has a row already, at ${first}` });
      if (NUMBERED.test(groups?.["meaning"] ?? ""))
        findings.push({
          path,
          line,
          message: `"${word}" has numbered meanings: give each a term of its own`,
        });
    }
  }
  return findings;
}
