/*
 * Pages that list what operators meet are complete: every error code, every log event, every command.
 */
import { type Finding, lineAt, type SourceFile, withoutComments } from "../tree.ts";

const ERRORS_PAGE = "docs/reference/errors.md";
const PROTOCOL_ERRORS_PAGE = "docs/internals/errors.md";
const LOGS_PAGE = "docs/reference/logs.md";
const TRACES_PAGE = "docs/internals/log-events.md";
const COMMANDS_PAGE = "docs/reference/command-line.md";
const COMMANDS_SOURCE = "apps/node/src/cli/program.ts";

/** Every error code in the sources has its row in docs/reference/errors.md, or among those of the protocols, and no row outlives its code. */
export function errorCodes(files: readonly SourceFile[]): readonly Finding[] {
  return listed(files, {
    pages: [ERRORS_PAGE, PROTOCOL_ERRORS_PAGE],
    row: /^\| `(ERR_HOLDFAST_[A-Z0-9_]+)` \|/gm,
    // A code is a string, or the key of a table.
    source: /(?:"|^ +)(ERR_HOLDFAST_[A-Z0-9_]*[A-Z0-9])[":]/gm,
  });
}

/** Every log event has its row in docs/reference/logs.md, or among the traces of the internals, and no row outlives its event. */
export function logEvents(files: readonly SourceFile[]): readonly Finding[] {
  return listed(files, {
    pages: [LOGS_PAGE, TRACES_PAGE],
    row: /^\| `([a-z]+\.[a-z-]+)` \|/gm,
    source: /\bevent:((?:[\s|]*"[a-z]+\.[a-z-]+")+)/g,
  });
}

/** Every command stands in docs/reference/command-line.md. Its options are left to `--help`. */
export function commandLine(files: readonly SourceFile[]): readonly Finding[] {
  const page = files.find(({ path }) => path === COMMANDS_PAGE)?.text ?? "";
  const source = withoutComments(files.find(({ path }) => path === COMMANDS_SOURCE)?.text ?? "");
  return [...source.matchAll(/\.command\(\s*"([a-z]+)[^"]*"/g)].flatMap(({ index, 1: name = "" }) =>
    new RegExp(`holdfast (?:[a-z]+ )?${name}\\b`).test(page)
      ? []
      : [
          {
            path: COMMANDS_SOURCE,
            line: lineAt(source, index),
            message: `${name} is not in ${COMMANDS_PAGE}`,
          },
        ],
  );
}

interface Catalogue {
  /** The manual's page comes first. */
  readonly pages: readonly [string, ...string[]];
  /** A row of a page; its group is the name. */
  readonly row: RegExp;
  /** A place in a source; its group holds names in quotes, or one name. */
  readonly source: RegExp;
}

function listed(files: readonly SourceFile[], { pages, row, source }: Catalogue): readonly Finding[] {
  const rows = new Map(
    files
      .filter(({ path }) => pages.includes(path))
      .flatMap(({ path, text }) =>
        [...text.matchAll(row)].map(
          ({ index, 1: name = "" }) => [name, { path, line: lineAt(text, index) }] as const,
        ),
      ),
  );
  const used = new Set<string>();
  const missing = files
    .filter(({ path }) => /^(?:packages|apps)\/[^/]+\/src\/.*\.ts$/.test(path))
    .flatMap((file) => {
      const code = withoutComments(file.text);
      return [...code.matchAll(source)].flatMap(({ index, 1: group = "" }) =>
        namesIn(group).flatMap((name) => {
          const isFirst = !used.has(name);
          used.add(name);
          if (rows.has(name) || !isFirst) return [];
          return [{ path: file.path, line: lineAt(code, index), message: `${name} is not in ${pages[0]}` }];
        }),
      );
    });
  const stale = [...rows].flatMap(([name, place]) =>
    used.has(name) ? [] : [{ ...place, message: `${name} is in no source any more` }],
  );
  return [...missing, ...stale];
}

function namesIn(group: string): readonly string[] {
  return group.includes('"') ? [...group.matchAll(/"([^"]+)"/g)].map(({ 1: name = "" }) => name) : [group];
}
