/*
 * A sign: a plain file that has the name of a member's socket beside the volume. It says that the member listens under the same name of the
 * system. Windows has no sockets in folders, macOS none in folders with long paths, and `fs.cp` refuses a folder with the socket of a killed
 * process.
 *
 * The member keeps its sign open. The kernel closes that descriptor after the last thread of a process, and Node.js closes it after the last
 * request of a worker thread. So a sign that is no longer open proves an end. Any process can test an empty sign, by trying to lock it.
 * Where locks do not work, the sign holds the number of its descriptor, which only the same process can test.
 */
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readFileSync,
  rmSync,
  writeSync,
} from "node:fs";
import { codeOf } from "@holdfast/environment/stable";
import { currentHost } from "@holdfast/host";
import { isSameFile } from "@holdfast/host/stable";

/** What a sign without a lock says. */
export interface SignText {
  /** See `HostSockets.realm`. */
  readonly realm: string;
  readonly descriptor: number;
}

/** It holds no secret, and members of other users must read it. */
const SIGN_MODE = 0o644;

const { O_CREAT, O_EXCL, O_RDONLY } = constants;

/** Makes a sign, and returns its descriptor. */
export function openSign(path: string): number {
  const { files, sockets } = currentHost();
  const descriptor = openSync(path, O_CREAT | O_EXCL | files.keepFlags, SIGN_MODE);
  try {
    // Some file systems ignore the flag.
    if (files.lockFlag === 0 || readSign(path) !== undefined)
      writeSync(descriptor, `${sockets.realm()} ${descriptor}\n`);
    return descriptor;
  } catch (error) {
    closeSync(descriptor);
    // On a full disk the name can still go to a socket, which needs no block.
    rmSync(path, { force: true });
    throw error;
  }
}

/** "released" for an empty sign that no process keeps. Undefined while one does, and if it cannot be read. */
export function readSign(path: string): SignText | "released" | undefined {
  const { lockFlag } = currentHost().files;
  try {
    const text = readFileSync(path, "latin1");
    const [, realm, number] = /^(\d*) (\d{1,9})\n$/.exec(text) ?? [];
    if (realm !== undefined) return { realm, descriptor: Number(number) };
    if (text !== "" || lockFlag === 0) return undefined;
    // On Windows the lock keeps other programs out, so nothing is done under it.
    closeSync(openSync(path, O_RDONLY | lockFlag));
    return "released";
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return undefined;
  }
}

/** For a sign of this process: true if its descriptor is closed. */
export function isClosedHere(path: string, { descriptor }: SignText): boolean {
  const sign = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  try {
    const open = fstatSync(descriptor, { bigint: true });
    // A socket may have taken the name since the sign was read.
    return sign?.isFile() === true && !isSameFile(open, sign);
  } catch (error) {
    return codeOf(error) === "EBADF";
  }
}
