/*
 * The guide stays something that a new user reads in an hour, from its first page to its last.
 */
import { type Finding, lineAt, type SourceFile, withoutCode } from "../tree.ts";

const FOLDER = "docs/guide/";
const INDEX = `${FOLDER}README.md`;
const WORDS_MAX = 20_000;
const PROTOCOL_WORDS =
  /\b(?:member(?:ship)?|(?<!(?:database|development|standalone|web|HTTP)\s+)server|elect(?:ed|ion)?|term|voter?|evict\w*|quarantin\w+|fenc\w+|segment|extent|journal|manifest|lane|lock\s+range|grace\s+period)s?\b/gi;
const SPANS_AND_TARGETS = /`[^`]+`|\]\([^)]*\)/g;

/** All pages together, with their code, stay within the limit. */
export function guideLength(files: readonly SourceFile[]): readonly Finding[] {
  const count = guideOf(files).flatMap(({ text }) => text.match(/\S+/g) ?? []).length;
  return count <= WORDS_MAX
    ? []
    : [{ path: INDEX, line: 0, message: `the guide has ${count} words, more than ${WORDS_MAX}` }];
}

/** Each page is in the numbered list, has a whole program before its first section, and ends with a link to the next page. */
export function guidePages(files: readonly SourceFile[]): readonly Finding[] {
  const index = files.find(({ path }) => path === INDEX)?.text ?? "";
  const order = Array.from(index.matchAll(/^\d+\. \[.+?\]\((.+?)\): /gm), ([, name]) => name);
  return guideOf(files).flatMap(({ path, text }) => {
    if (path === INDEX) return [];
    const place = order.indexOf(path.slice(FOLDER.length));
    if (place === -1) return [{ path, line: 0, message: `is not listed in ${INDEX}` }];
    const [opening = ""] = text.split(/^## /m);
    const [firstBlock = ""] = /^```[^]*?^```/m.exec(opening) ?? [];
    if (!/^```js\n[^]*from "holdfast"/.test(firstBlock))
      return [{ path, line: 0, message: "does not begin with a program" }];
    const next = order[place + 1];
    return next === undefined || text.endsWith(`](${next}).\n`)
      ? []
      : [{ path, line: 0, message: `does not end with a link to ${next}` }];
  });
}

/** The prose does without the words of the protocols. Code and quoted output may have them. */
export function guideWords(files: readonly SourceFile[]): readonly Finding[] {
  return guideOf(files).flatMap(({ path, text }) => {
    const prose = withoutCode(text).replace(SPANS_AND_TARGETS, (match) => match.replace(/[^\n]/g, " "));
    return Array.from(prose.matchAll(PROTOCOL_WORDS), ({ index, 0: word }) => ({
      path,
      line: lineAt(text, index),
      message: `"${word}" is a word of the protocols`,
    }));
  });
}

function guideOf(files: readonly SourceFile[]): readonly SourceFile[] {
  return files.filter(({ path }) => path.startsWith(FOLDER) && path.endsWith(".md"));
}
