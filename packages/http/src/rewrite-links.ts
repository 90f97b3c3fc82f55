/*
 * Package indexes link to their files by absolute URLs, which lead a client past the cache. On request such links are turned to this server
 * while the page is sent. The stored page stays as it came.
 */

/** The beginning of a link at an origin, and what replaces it. Both are ASCII. */
export type LinkMap = ReadonlyMap<string, string>;

const INDEX_TYPE = /^(?:text\/html|application\/(?:json|vnd\.(?:npm|pypi)\.[\w.+-]+)) *(?:;|$)/i;

/** True for the media types of index pages. */
export function isIndexType(type: string): boolean {
  return INDEX_TYPE.test(type);
}

/** Replaces links in a stream, also across chunks. The longest match wins, and all other bytes stay. */
export async function* rewriteLinks(
  chunks: AsyncIterable<Uint8Array>,
  links: LinkMap,
): AsyncGenerator<Uint8Array, void, void> {
  const sources = [...links.keys()].sort((first, second) => second.length - first.length);
  const pattern = new RegExp(sources.map((source) => RegExp.escape(source)).join("|"), "g");
  const longest = sources[0]?.length ?? 0;
  let pending = "";
  for await (const chunk of chunks) {
    pending += Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString("latin1");
    yield take(pending.length - longest);
  }
  yield take(pending.length);

  /** Takes the text that begins before `limit`. A match that begins later may be incomplete. */
  function take(limit: number): Uint8Array {
    let [text, at] = ["", 0];
    for (const { 0: source, index } of pending.matchAll(pattern)) {
      if (index >= limit) break;
      text += pending.slice(at, index) + (links.get(source) ?? source);
      at = index + source.length;
    }
    const end = Math.max(at, limit);
    text += pending.slice(at, end);
    pending = pending.slice(end);
    return Buffer.from(text, "latin1");
  }
}
