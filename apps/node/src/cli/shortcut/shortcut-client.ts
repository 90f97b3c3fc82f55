/*
 * `holdfast get` without loading the program: the words of the call go to a running member, which sends back the output.
 *
 * A read can be repeated. So after any surprise the whole program runs the call, and reports what is wrong. This module is most of what
 * such a call loads: an import of a built-in module would run all its lazy getters. docs/protocols/shortcut.md has the exchange.
 */
import { isPrivate, prefixOf, searchedDirectories, SHORTCUT_ENDING } from "@holdfast/volume-node/light";

const fs = process.getBuiltinModule("node:fs");

/** The line of JSON after the proof of a request. */
export interface ShortcutRequest {
  /** The arguments after "get". */
  readonly words: readonly string[];
  readonly isTerminal: boolean;
}

/** The line of JSON after the proof of a reply. The standard output follows it. */
export interface ShortcutReply {
  readonly code: number;
  readonly outputBytes: number;
  readonly errorText: string;
}

interface Answer extends ShortcutReply {
  readonly output: Buffer;
}

/** Where the first super block has the volume's key. */
const KEY_POSITION = 16 * 4096 + 64 + 47;
const KEY_BYTES = 32;

/** A member answers within milliseconds. Longer waits are for the whole program, which knows `--wait`. */
const SILENCE_MS = 500;

/** Node.js would cut a longer path of a socket short on some systems. The whole program knows how to reach one. */
const PATH_BYTES_MAX = 103;

/** Prints the answer and resolves with the exit code; undefined if nothing was printed and the whole program has to run. */
export async function answerByShortcut([command, ...words]: readonly string[]): Promise<number | undefined> {
  // U+FFFD may stand for bytes that Node.js has lost.
  if (command !== "get" || words.some((word) => word.includes("\uFFFD"))) return undefined;
  const answer = await askMember(words).catch(() => undefined);
  if (answer === undefined) return undefined;
  const failure = await write("stdout", answer.output);
  if (failure !== undefined && failure.code !== "EPIPE") {
    const { errorText } = await import("../output/output.ts");
    await write("stderr", errorText(words.includes("--json"), failure));
    return 1;
  }
  await write("stderr", answer.errorText);
  return answer.code;
}

/** Proves that a side knows the volume's key. The proof is not valid at another socket. */
export function proofOf(side: "command" | "member", key: Uint8Array, socket: string): string {
  const hmac = process.getBuiltinModule("node:crypto").createHmac("sha256", key);
  return hmac
    .update(`holdfast shortcut 1 ${side} ${socket.slice(socket.lastIndexOf("/") + 1)}`)
    .digest("hex");
}

async function askMember(words: readonly string[]): Promise<Answer | undefined> {
  const [path = ""] = words;
  // An option or a URL.
  if (/^-|^[^/]*:/.test(path)) return undefined;
  const socket = findSocket(path);
  if (socket === undefined) return undefined;
  const key = readKey(path);
  const request: ShortcutRequest = { words, isTerminal: process.stdout.isTTY ?? false };
  const bytes = await exchange(socket, `${proofOf("command", key, socket)}${JSON.stringify(request)}\n`);
  const proof = proofOf("member", key, socket);
  if (bytes.toString("latin1", 0, proof.length) !== proof) return undefined;
  const end = bytes.indexOf("\n");
  const reply: ShortcutReply = JSON.parse(bytes.toString("utf8", proof.length, end));
  const output = bytes.subarray(end + 1);
  return output.length === reply.outputBytes ? { ...reply, output } : undefined;
}

function findSocket(path: string): string | undefined {
  const facts = fs.statSync(path, { bigint: true });
  if (!facts.isFile() && !facts.isBlockDevice()) return undefined;
  // As `OpenedBlockDevice.identity` spells it.
  const prefix = prefixOf(
    facts.isFile() ? `file:${numbersOf(facts.dev)}:${facts.ino}` : `disk:${numbersOf(facts.rdev)}`,
  );
  for (const directory of searchedDirectories(facts.isFile() ? fs.realpathSync.native(path) : undefined)) {
    if (!fs.existsSync(directory) || !isPrivate(fs.lstatSync(directory))) continue;
    const name = fs
      .readdirSync(directory)
      .find((one) => one.startsWith(prefix) && one.endsWith(SHORTCUT_ENDING));
    const socket = `${directory}/${name}`;
    if (name !== undefined && Buffer.byteLength(socket) <= PATH_BYTES_MAX) return socket;
  }
  return undefined;
}

/** Linux has 12 bits for the major number of a device, and 20 for the minor one. */
function numbersOf(device: bigint): string {
  return `${(device >> 8n) & 0xfffn}:${(device & 0xffn) | ((device >> 12n) & 0xfff00n)}`;
}

function readKey(path: string): Uint8Array {
  const key = new Uint8Array(KEY_BYTES);
  const descriptor = fs.openSync(path, "r");
  try {
    fs.readSync(descriptor, key, 0, KEY_BYTES, KEY_POSITION);
  } finally {
    fs.closeSync(descriptor);
  }
  return key;
}

function exchange(path: string, request: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const socket = process.getBuiltinModule("node:net").connect({ path, timeout: SILENCE_MS });
    socket.on("timeout", () => socket.destroy(new Error("the member is silent")));
    socket.on("error", reject);
    socket.on("data", (chunk) => chunks.push(chunk));
    socket.on("end", () => resolve(Buffer.concat(chunks)));
    socket.write(request);
  });
}

function write(name: "stdout" | "stderr", data: Buffer | string): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    if (data.length === 0) resolve(undefined);
    else process[name].on("error", resolve).write(data, (error) => resolve(error ?? undefined));
  });
}
