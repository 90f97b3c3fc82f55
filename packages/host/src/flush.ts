/* Flushes an open file by its descriptor. Yarn's Plug'n'Play replaces `FileHandle` by a class whose `sync` and `datasync` throw. */
import { fdatasync, fsync } from "node:fs";
import { promisify } from "node:util";
import { flushDrive } from "./drive-flush.ts";

/** As `file.sync()`. The file must stay open until it has ended. */
export function syncFile(file: { readonly fd: number }): Promise<void> {
  return promisify(fsync)(file.fd).then(() => flushDrive(file.fd));
}

/** As `file.datasync()`. The file must stay open until it has ended. */
export function syncFileData(file: { readonly fd: number }): Promise<void> {
  return promisify(fdatasync)(file.fd).then(() => flushDrive(file.fd));
}
