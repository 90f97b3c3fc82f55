/* `holdfast object put` and `get`. */
import { isatty } from "node:tty";
import { type ByteRange, parseRangeSpec, type RangeSpec, rangeWithin, reusedMemory } from "@holdfast/http";
import { checkObjectName, type ObjectInfo, type ObjectProgress } from "@holdfast/object-store/internal";
import { UsageError } from "@holdfast/text";
import { type Transfer, transferText, withByteProgress } from "../output/byte-progress.ts";
import { openInput } from "../input/object-input.ts";
import { isStandardOutput, openOutput } from "../output/object-output.ts";
import { print } from "../output/output.ts";
import { type StoreCommand, withStore, withStores } from "../reach/with-stores.ts";

/** An object and its file. An undefined path means standard input or output. */
export interface ObjectFile {
  readonly name: string;
  readonly path: string | undefined;
}

/** The options of `put`. */
export interface PutFlags {
  readonly contentType?: string;
  readonly sha256?: string;
  readonly ifAbsent?: boolean;
  readonly ifVersion?: string;
  readonly append?: boolean;
}

/** The options of `get`. */
export interface GetFlags {
  readonly range?: string;
  readonly ifVersion?: string;
}

/** Stores an object atomically. */
export function runObjectPut(
  command: StoreCommand,
  { name, path }: ObjectFile,
  flags: PutFlags,
): Promise<void> {
  const { contentType, ifAbsent, ifVersion, append = false } = flags;
  checkObjectName("the name", name);
  const sha256 = parseDigest(flags.sha256);
  if (path === undefined && isatty(0))
    throw new UsageError('name a file after the name of the object, or "-" to type the content');
  const input = openInput(path ?? "-");
  return withStores(command, async (volume, { signal }) => {
    const store = await volume.objects(command.store, { create: ifVersion === undefined, signal });
    const [object, transfer] = await withByteProgress(name, command, (report) => {
      const chunks = counted(input.chunks(signal), input.size, report);
      const options = { size: input.size, contentType, ifVersion, signal };
      return append
        ? store.append(name, chunks, options)
        : store.put(name, chunks, { ...options, sha256, ifAbsent });
    });
    await summarize(command, { verb: append ? "appended to" : "stored", object, transfer });
  });
}

/** Writes an object, or a range of it. Standard output gets either the bytes or the summary. */
export async function runObjectGet(
  command: StoreCommand,
  { name, path = "-" }: ObjectFile,
  flags: GetFlags,
): Promise<void> {
  const spec = parseRangeSpec(flags.range ?? "0-");
  if (spec === undefined)
    throw new UsageError(`"${flags.range}" is not a range: write 0-1023, 1024- or -1024, in bytes`);
  const output = await openOutput(path, command.url);
  // Progress lines would be mixed with the content.
  const isQuiet = command.isQuiet || (isStandardOutput(path) && isatty(1));
  await withStore(command, async (store, options) => {
    await using object = await store.open(name, { ...options, version: flags.ifVersion });
    const range = rangeOf(spec, object.size);
    const [, transfer] = await withByteProgress(name, { ...command, isQuiet }, (report) =>
      output(
        counted(
          object.stream({ ...options, ...range, allocate: reusedMemory(() => true) }),
          range.end - range.start,
          report,
        ),
        options.signal,
      ),
    );
    if (!isStandardOutput(path)) await summarize(command, { verb: "read", object, transfer });
  });
}

function parseDigest(text: string | undefined): string | true | undefined {
  if (text === "auto") return true;
  if (text === undefined || /^[\da-f]{64}$/i.test(text)) return text?.toLowerCase();
  throw new UsageError(`--sha256 takes 64 hexadecimal digits or "auto", not "${text}"`);
}

/** A range that begins exactly at the end is empty: a download that is resumed may be complete already. */
function rangeOf(spec: RangeSpec, size: number): ByteRange {
  if ("start" in spec && spec.start > size)
    throw new UsageError(`--range begins at byte ${spec.start}, but the object has only ${size} bytes`);
  return rangeWithin(spec, size) ?? { start: size, end: size };
}

async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  totalBytes: number | undefined,
  report: (progress: ObjectProgress) => void,
): AsyncGenerator<Uint8Array, void, void> {
  let doneBytes = 0;
  report({ doneBytes, totalBytes });
  for await (const chunk of chunks) {
    yield chunk;
    doneBytes += chunk.length;
    report({ doneBytes, totalBytes });
  }
}

function summarize(
  { store, isJson, isQuiet }: StoreCommand,
  {
    verb,
    object,
    transfer,
  }: { readonly verb: string; readonly object: ObjectInfo; readonly transfer: Transfer },
): Promise<void> {
  const { name, size, version, modifiedMs, contentType, sha256 } = object;
  const lines = isQuiet ? [] : [`${verb} "${name}": ${transferText(transfer)}`];
  return print(isJson, { store, name, size, version, modifiedMs, contentType, sha256, ...transfer }, lines);
}
