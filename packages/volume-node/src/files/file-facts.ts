/*
 * `stat` for what may be a pipe or a socket.
 *
 * Node.js 20 keeps the latest result in one array. While that shows a pipe or a socket, `realpathSync` follows no links, so the next `import()`
 * loads linked packages a second time. These functions leave the facts of a folder there.
 */
import { fstatSync, type Stats, statSync } from "node:fs";

/** The facts of an open file. */
export function factsOfDescriptor(descriptor: number): Stats {
  return withoutTrace(fstatSync(descriptor));
}

/** Undefined if there is no such file. */
export function factsOfPath(path: string | Buffer): Stats | undefined {
  const facts = statSync(path, { throwIfNoEntry: false });
  return facts && withoutTrace(facts);
}

function withoutTrace(facts: Stats): Stats {
  if (facts.isFIFO() || facts.isSocket()) statSync("/");
  return facts;
}
