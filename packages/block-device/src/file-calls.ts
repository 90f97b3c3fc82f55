/*
 * The calls of `node:fs` that a member needs while it runs. They do not wait for a full thread pool: see thread-pool.ts.
 */
import { channel } from "node:diagnostics_channel";
import fs, { type BigIntStats, type StatsFs } from "node:fs";
import { promisify } from "node:util";
import { despiteHolds, flushDrive } from "@holdfast/host/stable";
import { threadPool } from "./thread-pool.ts";

const BIG = { bigint: true } as const;

/** Reports each sync on the thread that asks for it, whichever thread makes the system call. */
const SYNCS = channel("holdfast:device:sync");

/** stat(2). */
export async function statPath(path: string): Promise<BigIntStats> {
  return withMethods(await ask("stat", [path, BIG], () => fs.promises.stat(path, BIG)));
}

/** lstat(2). */
export async function statLink(path: string): Promise<BigIntStats> {
  return withMethods(await ask("lstat", [path, BIG], () => fs.promises.lstat(path, BIG)));
}

/** fstat(2). */
export async function statDescriptor(descriptor: number): Promise<BigIntStats> {
  return withMethods(await ask("fstat", [descriptor, BIG], () => promisify(fs.fstat)(descriptor, BIG)));
}

/** statfs(2). */
export function statFileSystem(path: string): Promise<StatsFs> {
  return ask("statfs", [path], () => fs.promises.statfs(path));
}

/** realpath(3). */
export function realPath(path: string): Promise<string> {
  return ask("realpath", [path], () => fs.promises.realpath(path));
}

/** The content of a file in UTF-8. */
export function readTextFile(path: string): Promise<string> {
  return despiteHolds("opening", () =>
    ask("readFile", [path, "utf8"], () => fs.promises.readFile(path, "utf8")),
  );
}

/** The names in a folder. */
export function readFolder(path: string): Promise<string[]> {
  return ask("readdir", [path], () => fs.promises.readdir(path));
}

/** Opens a file with the flags of open(2), or those of Node.js. Only {@link closeDescriptor} may close it. */
export function openDescriptor(path: string, flags: number | string, mode?: number): Promise<number> {
  return despiteHolds("opening", () =>
    threadPool().once({
      inPool: () => promisify(fs.open)(path, flags, mode),
      inThread: async (thread) => {
        const descriptor = await thread.call<number>("open", path, flags, mode);
        thread.descriptors.add(descriptor);
        return descriptor;
      },
    }),
  );
}

/**
 * Closes a descriptor: on the spare thread if that has opened it, and otherwise in the thread pool. If the pool is
 * full, it resolves without waiting, and the close happens later.
 */
export function closeDescriptor(descriptor: number): Promise<void> {
  const pool = threadPool();
  if (!pool.spare.descriptors.has(descriptor))
    return pool.attempt(
      () => promisify(fs.close)(descriptor),
      async () => {},
    );
  return pool.once({
    inThread: (thread) => {
      thread.descriptors.delete(descriptor);
      return thread.call("close", descriptor);
    },
  });
}

/**
 * fdatasync(2), or fsync(2). Unlike a read, it is never issued a second time when the thread pool is full: the
 * duplicate could run late, and consume a write error that a later sync must report.
 */
export function syncDescriptor(descriptor: number, name: "fdatasync" | "fsync" = "fdatasync"): Promise<void> {
  return threadPool().once({
    inPool: () => syncInPool(descriptor, name),
    inThread: (thread) => reported(descriptor, thread.call(name, descriptor)),
  });
}

/** Like {@link syncDescriptor}, but always in the thread pool of Node.js, even if it must wait there. */
export function syncInPool(descriptor: number, name: "fdatasync" | "fsync" = "fdatasync"): Promise<void> {
  const done = new Promise<void>((resolve, reject) =>
    fs[name](descriptor, (error) => (error === null ? resolve() : reject(error))),
  );
  return reported(
    descriptor,
    done.then(() => flushDrive(descriptor)),
  );
}

/** fdatasync(2) on the calling thread. */
export function syncNow(descriptor: number): void {
  fs.fdatasyncSync(descriptor);
  flushDrive(descriptor);
  if (SYNCS.hasSubscribers) SYNCS.publish({ descriptor });
}

/** pwrite(2), or write(2) without a position. Resolves with the number of bytes written. */
export function writeSome(descriptor: number, bytes: Uint8Array, position?: number): Promise<number> {
  return threadPool().once({
    inPool: () => counting((done) => fs.write(descriptor, bytes, 0, bytes.length, position, done)),
    inThread: (thread) => thread.transfer("write", descriptor, bytes, position),
  });
}

/** pread(2). Resolves with the number of bytes read. */
export function readSome(descriptor: number, into: Uint8Array, position: number): Promise<number> {
  return threadPool().once({
    inPool: () => readSomeInPool(descriptor, into, position),
    inThread: (thread) => thread.transfer("read", descriptor, into, position),
  });
}

/** Like {@link readSome}, but always in the thread pool of Node.js, even if it must wait there. */
export function readSomeInPool(descriptor: number, into: Uint8Array, position: number): Promise<number> {
  return counting((done) => fs.read(descriptor, into, 0, into.length, position, done));
}

function reported(descriptor: number, done: Promise<void>): Promise<void> {
  if (SYNCS.hasSubscribers) SYNCS.publish({ descriptor, done });
  return done;
}

function counting(call: (done: (error: Error | null, count: number) => void) => void): Promise<number> {
  return new Promise((resolve, reject) =>
    call((error, count) => (error === null ? resolve(count) : reject(error))),
  );
}

/** Makes a call that changes nothing, and so may be made twice. */
function ask<T>(name: string, words: readonly unknown[], inPool: () => Promise<T>): Promise<T> {
  const pool = threadPool();
  const once = (): Promise<T> =>
    pool.once({
      // The call goes to the thread pool of Node.js. `readFile` is several system calls, and the pool may fill up
      // between them. So it can still be repeated outside the pool after it has begun.
      inPool: name === "readFile" ? () => pool.attempt(inPool, once) : inPool,
      inThread: (thread) => thread.call(name, ...words),
    });
  return pool.isInDoubt ? once() : pool.attempt(inPool, once);
}

/**
 * Restores the methods of a `Stats` object from another thread. `postMessage` drops its prototype, and Node.js does not
 * export that class.
 */
function withMethods(facts: BigIntStats): BigIntStats {
  if (typeof facts.isFile === "function") return facts;
  return Object.setPrototypeOf(facts, Object.getPrototypeOf(fs.statSync("/", BIG)));
}
