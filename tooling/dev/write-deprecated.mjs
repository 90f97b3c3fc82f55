// Writes `src/deprecated.ts` of each package from the list `src/deprecated.txt`. Git ignores the result.
//
// An editor marks a re-exported name only if that name has a comment of its own, so the module is ten times as long as its list.
// A list has lines `from MODULE`. Each is followed by names with commas between them, as in an `export` statement.
//
// It runs before the compiler, from `bootstrap.mjs` and from the root's `prepare` script, and needs only Node.js.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";

const HEADER = "/* Generated from deprecated.txt by tooling/dev/write-deprecated.mjs. Do not edit. */\n";
const HINT = "/** @deprecated Not part of the public interface. */";

for (const row of ["packages", "apps"]) {
  const parent = new URL(`../../${row}/`, import.meta.url);
  for (const name of readdirSync(parent)) {
    const list = new URL(`${name}/src/deprecated.txt`, parent);
    if (existsSync(list)) update(new URL("deprecated.ts", list), moduleOf(readFileSync(list, "utf8")));
  }
}

function moduleOf(list) {
  const [, ...sections] = list.split(/^from /m);
  return HEADER + sections.map(statementOf).join("");
}

function statementOf(section) {
  const [source, ...names] = section.trim().split(/\s*[,\n]\s*/);
  return `export {\n${names.map((name) => `  ${HINT}\n  ${name},\n`).join("")}} from "${source}";\n`;
}

/** An unchanged file keeps its time, so that the compiler skips its package. */
function update(file, text) {
  if (!existsSync(file) || readFileSync(file, "utf8") !== text) writeFileSync(file, text);
}
