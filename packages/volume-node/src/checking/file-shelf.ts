/*
 * Keeps the first tree nodes of a check in memory, and the rest in a temporary file. The file is unlinked, so it disappears with the
 * process.
 */
import { randomUUID } from "node:crypto";
import { closeSync, constants, openSync, readSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NodeShelf } from "@holdfast/check";
import { currentHost } from "@holdfast/host";
import { FileError } from "@holdfast/text";

/** The nodes that stay in memory: 16 MiB. */
const KEPT_NODES_MAX = 4096;

/** Stores the tree nodes of one check. */
export class FileShelf implements NodeShelf {
  readonly #kept: Uint8Array[] = [];
  /** Where each node ends in the file. */
  readonly #ends: number[] = [];
  #descriptor: number | undefined;

  put(payload: Uint8Array): number {
    if (this.#kept.length < KEPT_NODES_MAX) return this.#kept.push(payload) - 1;
    try {
      writeFileSync(this.#open(), payload);
    } catch (cause) {
      throw new FileError("write", `a temporary file in ${tmpdir()} (set TMPDIR)`, cause);
    }
    return KEPT_NODES_MAX + this.#ends.push((this.#ends.at(-1) ?? 0) + payload.length) - 1;
  }

  get(number: number): Uint8Array {
    const kept = this.#kept[number];
    if (kept !== undefined) return kept;
    const start = this.#ends[number - KEPT_NODES_MAX - 1] ?? 0;
    const payload = new Uint8Array((this.#ends[number - KEPT_NODES_MAX] ?? start) - start);
    readSync(this.#open(), payload, 0, payload.length, start);
    return payload;
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
  }

  #open(): number {
    if (this.#descriptor !== undefined) return this.#descriptor;
    const path = join(tmpdir(), `holdfast-check-${randomUUID()}`);
    const { temporaryFlag } = currentHost().files;
    this.#descriptor = openSync(
      path,
      constants.O_RDWR | constants.O_CREAT | constants.O_EXCL | temporaryFlag,
      0o600,
    );
    if (temporaryFlag === 0) unlinkSync(path);
    return this.#descriptor;
  }
}
