/*
 * Data goes to stdout, everything else to stderr; with --json, data and errors are JSON.
 *
 * Each line that is given here stays one line of plain text, whatever the names in it hold. Errors and warnings show no secret of the call.
 */
import { closeSync } from "node:fs";
import { isatty } from "node:tty";
import {
  hasCode,
  hexId,
  HoldfastError,
  type Logger,
  visible,
  visibleJson,
} from "@holdfast/environment/internal";
import { currentHost } from "@holdfast/host";
import { warningText } from "@holdfast/text";
import { factsOfDescriptor } from "@holdfast/volume-node";
import { concealed } from "../call-secrets.ts";

/** Writes a document: one line of JSON with `--json`, else the lines of text. */
export async function print(isJson: boolean, document: unknown, lines: readonly string[]): Promise<void> {
  await writeOut(formatOutput(isJson, document, lines));
}

/** The text that {@link print} writes. */
export function formatOutput(isJson: boolean, document: unknown, lines: readonly string[]): string {
  return isJson ? `${toJson(document)}\n` : lines.map((line) => `${visible(line)}\n`).join("");
}

/** JSON in which 64-bit integers are hexadecimal strings, as everywhere in this program's output. */
export function toJson(document: unknown): string {
  return visibleJson(
    JSON.stringify(document, (_key, value: unknown) => (typeof value === "bigint" ? hexId(value) : value)),
  );
}

/** Prints an error as one line of text, or as a JSON document. A bug in this program is printed with its stack. */
export function printError(isJson: boolean, error: unknown): void {
  const { code, message: told } = describeError(error);
  const message = concealed(told);
  const text = `holdfast: ${message} (${code})`;
  // An error is normally printed as one line. The exceptions are the stack of an internal error, and a message from
  // another host, which is split at its CRLF line breaks.
  const isRemote = error instanceof Error && error.name === "RemoteError";
  const lines =
    code === "ERR_HOLDFAST_INTERNAL" ? text.split(/\n(?= +at )/) : isRemote ? text.split("\r\n") : [text];
  standardError().write(formatOutput(isJson, { error: { code, message } }, lines));
}

/** Reports a problem that did not fail the command, but should be fixed. */
export function printWarning(isJson: boolean, warning: string): void {
  const message = concealed(warning);
  standardError().write(formatOutput(isJson, { warning: { message } }, [`holdfast: warning: ${message}`]));
}

/** Prints the warnings of a command that has no log. */
export function printedWarnings(isJson: boolean): Pick<Logger, "warn"> {
  return { warn: (facts, message) => printWarning(isJson, warningText(facts, message)) };
}

/**
 * Writes to stdout and waits when the reader is slow; resolves false once the reader is gone (`| head`).
 */
export function writeOut(text: string | Uint8Array): Promise<boolean> {
  return writeTo(standardOutput(), text);
}

/** Writes to a stream, and waits until it has taken the text. Resolves with false if the reader has closed the pipe. */
export function writeTo(stream: NodeJS.WritableStream, text: string | Uint8Array): Promise<boolean> {
  return new Promise((resolve, reject) => {
    stream.write(text, (error) => {
      if (error === undefined || error === null) resolve(true);
      else if (isReaderGone(error)) resolve(false);
      else reject(error);
    });
  });
}

/** The last output of a command waits this long for a slow reader. The exit must not wait for a reader that is gone. */
const FINAL_OUTPUT_MS = 1000;

/** An open handle, such as unread input, delays the exit by this time. */
const OPEN_HANDLES_MS = 50;

/**
 * Ends the process once its output is flushed. Data waits for its reader without a limit, as for `| less`.
 * A command that failed or was interrupted waits only for a limited time.
 */
export function endProcess(code: number): void {
  const end = (): void => {
    if (currentHost().isPosix) closeDeadTerminals();
    // `process.exit` hangs for ever if a compiler thread of V8 is waiting for a garbage collection (nodejs/node#54918), so the
    // event loop gets the chance to end first.
    limit?.unref();
    process.exitCode = code;
    setTimeout(() => process.exit(code), OPEN_HANDLES_MS).unref();
  };
  const limit = code === 0 ? undefined : setTimeout(end, FINAL_OUTPUT_MS);
  standardOutput().write("", () => standardError().write("", end));
}

/** At its exit Node.js restores the settings of its terminal, and aborts if that has hung up. It skips a closed descriptor. */
function closeDeadTerminals(): void {
  for (const descriptor of [0, 1, 2])
    if (factsOfDescriptor(descriptor).isCharacterDevice() && !isatty(descriptor)) closeSync(descriptor);
}

/**
 * Standard output, with a listener that ignores `error` events, which would otherwise end the process at once.
 * {@link writeOut} reports write errors to its caller.
 */
function standardOutput(): NodeJS.WriteStream {
  return guarded(process.stdout);
}

/** An error on this stream cannot be reported anywhere, and does not change the exit code. */
export function standardError(): NodeJS.WriteStream {
  return guarded(process.stderr);
}

function guarded(stream: NodeJS.WriteStream): NodeJS.WriteStream {
  if (stream.listenerCount("error", ignore) === 0) stream.on("error", ignore);
  return stream;
}

function ignore(): void {}

function isReaderGone(error: Error): boolean {
  return hasCode(error, "EPIPE", "ERR_STREAM_DESTROYED");
}

/** The code and the message that the command prints for an error. */
export function describeError(error: unknown): { readonly code: string; readonly message: string } {
  // An invalid cursor is both a RangeError and a HoldfastError. A command reports it like any other wrong argument.
  if (error instanceof RangeError) return { code: "ERR_HOLDFAST_USAGE", message: error.message };
  if (error instanceof HoldfastError) return error;
  if (!(error instanceof Error)) return { code: "ERR_HOLDFAST_INTERNAL", message: String(error) };
  const isSystems = "syscall" in error;
  return {
    code: isSystems ? "ERR_HOLDFAST_SYSTEM" : "ERR_HOLDFAST_INTERNAL",
    message: isSystems ? error.message : (error.stack ?? error.message),
  };
}
