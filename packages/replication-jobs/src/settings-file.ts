/*
 * A settings file in YAML. Every error is reported with its line and column. Unknown fields are errors.
 */
import { getHeapStatistics } from "node:v8";
import { messageOf } from "@holdfast/environment/internal";
import { decodeSource, withNewlines } from "@holdfast/records";
import { FileError, UsageError } from "@holdfast/text";
import {
  isMap,
  isScalar,
  Lexer,
  LineCounter,
  type Node,
  type Pair,
  parseDocument,
  visit,
  type YAMLMap,
} from "yaml";
import { readSmallFile } from "./small-file.ts";

/** A field: its name and its value, each with its place. */
export type FieldPair = Pair<Node, Node | null>;

/** Fields of a map by their names. */
export type Fields = ReadonlyMap<string, FieldPair>;

/** Room for thousands of jobs or clients. */
const SETTINGS_BYTES_MAX = 1024 * 1024;

/** The parser keeps several objects for each token, or an error with its stack, so a dense file within that size can fill a small heap. */
const HEAP_BYTES_PER_TOKEN = 2048;

/**
 * The text of a file; editors of Windows write UTF-16, and byte order marks.
 *
 * @throws FileError, or UsageError if the file is too large or is not text.
 */
export async function readSettingsText(path: string): Promise<string> {
  const bytes = await readSmallFile(path, SETTINGS_BYTES_MAX).catch((cause: unknown) => {
    throw new FileError("read", path, cause);
  });
  if (bytes === undefined)
    throw new UsageError(
      `${path} has more than 1 MiB, the limit for a file of settings: is it the right file?`,
    );
  let text = "";
  try {
    for await (const piece of decodeSource(piecesOf(bytes), undefined)) text += withNewlines(piece);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${path}: ${error.message}`, { cause: error });
  }
  return text;
}

/** One file. */
export class SettingsFile {
  readonly #path: string;
  readonly #lines: LineCounter = new LineCounter();
  readonly #document: ReturnType<typeof parseDocument>;

  /** @throws UsageError if the text is not YAML. */
  constructor(path: string, text: string) {
    this.#path = path;
    checkTokens(path, text);
    this.#document = parseDocument(text, {
      lineCounter: this.#lines,
      prettyErrors: false,
      uniqueKeys: false,
    });
    const [problem] = [...this.#document.errors, ...this.#document.warnings];
    if (problem !== undefined)
      throw this.failure(problem.pos[0], problem.message + pastingHint(text, this.#lines));
    // The parser's own check compares each key with all others.
    visit(this.#document, { Map: (_, map) => this.#checkUnique(map) });
  }

  /** The root node of the file. */
  get contents(): unknown {
    return this.#document.contents;
  }

  /** The value of a field as JavaScript has it; undefined for an empty one. */
  valueOf({ value }: FieldPair): unknown {
    return value?.toJS(this.#document) ?? undefined;
  }

  /** The fields of a map, each with its place. */
  fieldsOf(node: unknown, what: string, known: readonly string[] | undefined): Fields {
    if (!isMap(node))
      throw this.failure(
        startOf(node),
        `${what} must have fields, each in a line of its own like "name: value"`,
      );
    const fields = new Map<string, FieldPair>();
    for (const pair of (node as YAMLMap<Node, Node | null>).items) {
      const name = isScalar(pair.key) ? String(pair.key.value) : "";
      if (known !== undefined && !known.includes(name))
        throw this.failure(
          startOf(pair.key),
          `${what} can't have "${name}": it may have ${known.join(", ")}`,
        );
      fields.set(name, pair);
    }
    return fields;
  }

  /** An error at this offset of the file. */
  failure(offset: number, problem: string, cause?: unknown): UsageError {
    const { line, col } = this.#lines.linePos(offset);
    return new UsageError(`${this.#path}:${Math.max(1, line)}:${Math.max(1, col)}: ${problem}`, { cause });
  }

  /** Runs `read`, and reports its error at the place of this node. */
  readAt<T>(node: unknown, read: () => T): T {
    try {
      return read();
    } catch (error) {
      throw this.failure(startOf(node), messageOf(error), error);
    }
  }

  #checkUnique({ items }: YAMLMap): void {
    const seen = new Set<unknown>();
    for (const { key } of items) {
      const name = isScalar(key) ? key.value : key;
      if (seen.has(name)) throw this.failure(startOf(key), "Map keys must be unique");
      seen.add(name);
    }
  }
}

function checkTokens(path: string, text: string): void {
  const tokensMax = Math.floor(getHeapStatistics().heap_size_limit / HEAP_BYTES_PER_TOKEN);
  if (new Lexer().lex(text).drop(tokensMax).next().done !== true)
    throw new UsageError(
      `${path} has more than ${tokensMax} words and signs, too many for this JavaScript heap: is it the right file?`,
    );
}

/** Text pasted from a web page or a chat has these characters, and the parser's message does not point to them. */
function pastingHint(text: string, lines: LineCounter): string {
  if (/^\s*```/.test(text))
    return "; the file begins with a code fence (```): remove it, and the one at its end";
  const at = text.indexOf("\u00A0");
  if (at < 0) return "";
  const { line, col } = lines.linePos(at);
  return `; line ${line} has a no-break space in column ${col}, which YAML does not take for a space`;
}

async function* piecesOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/** Where a part of the file begins. */
export function startOf(node: unknown): number {
  return (node as Node | null)?.range?.[0] ?? 0;
}
