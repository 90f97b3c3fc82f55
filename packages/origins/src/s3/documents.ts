/* Checks that an answer is a document of S3. The SDK takes a web page for a success, or for an empty listing. */
import { Readable } from "node:stream";
import { MIB } from "@holdfast/environment/internal";

/** A page has 1,000 keys of at most 1 KiB, which escaping makes three times as long. */
const DOCUMENT_BYTES_MAX = 16 * MIB;

/** The root element of a listing. Servers differ in its name, but all begin it with "ListBucket" or "ListObjects". */
const ROOT = /^\s*(?:<\?[^>]*>\s*)?<((?:\w+:)?List(?:Bucket|Objects)(?!s)\w*|Error)[^>]*?(\/?)>/;

const WEB_PAGE = /<(?:!doctype html|html)\b/i;

/** An answer of status 200 is not the document that was asked for. */
export class ForeignDocumentError extends Error {}

/** The same body, to be read again. */
export async function checkedDocument(
  body: Readable,
  commandName: string,
  onProgress: (() => void) | undefined,
): Promise<Readable> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > DOCUMENT_BYTES_MAX) throw new ForeignDocumentError();
    chunks.push(chunk);
    onProgress?.();
  }
  const bytes = Buffer.concat(chunks);
  const text = bytes.toString().trimEnd();
  if (commandName === "ListObjectsV2Command") checkListing(text);
  else if (WEB_PAGE.test(text)) throw new ForeignDocumentError();
  return Readable.from([bytes], { objectMode: false });
}

function checkListing(text: string): void {
  const [, root, emptyMark] = ROOT.exec(text) ?? [];
  if (root === undefined) throw new ForeignDocumentError();
  if (emptyMark === "" && !text.endsWith(`</${root}>`)) throw new Error("the listing was cut short");
}
