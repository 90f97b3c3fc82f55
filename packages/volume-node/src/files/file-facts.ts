/*
 * `stat` for files that may be a pipe or a socket.
 *
 * Node.js keeps the latest result in one array. While that shows a pipe or a socket, `realpathSync` of 26.1 follows no links, so the
 * next `import()` loads linked packages a second time. These functions overwrite it with the result for a directory.
 */
import { fstatSync, type Stats, statSync } from "node:fs";

/** `fstatSync`, without the side effect described above. */
export function factsOfDescriptor(descriptor: number): Stats {
  return withoutTrace(fstatSync(descriptor));
}

/** `statSync`, without the side effect described above. Undefined if there is no such file. */
export function factsOfPath(path: string | Buffer): Stats | undefined {
  const facts = statSync(path, { throwIfNoEntry: false });
  return facts && withoutTrace(facts);
}

function withoutTrace(facts: Stats): Stats {
  if (facts.isFIFO() || facts.isSocket()) statSync("/");
  return facts;
}
