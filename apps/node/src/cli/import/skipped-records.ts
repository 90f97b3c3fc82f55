/* The records that `--skip-invalid` passes over: their count, and a file of JSON lines that is made for the first of them. */
import { closeSync, existsSync, openSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { SourceRecord } from "@holdfast/records";
import { FileError } from "@holdfast/text";
import { modeOfCopy } from "@holdfast/volume-node";

/** A free name in the working directory, after the source. */
export function skippedPathFor(source: string): string {
  const stem = source === "-" || source.startsWith("/dev/") ? "import" : basename(source);
  for (let number = 1; ; number += 1) {
    const path = `${stem}.skipped${number === 1 ? "" : `-${number}`}.jsonl`;
    if (!existsSync(path)) return path;
  }
}

/** The skipped records of one import. */
export class SkippedRecords {
  readonly #path: string | undefined;
  readonly #source: string;
  #descriptor: number | undefined;
  #count = 0;
  #first = "";

  /** Without a path they are only counted. @throws {@link FileError} if the file exists. */
  constructor({ path, source }: { readonly path: string | undefined; readonly source: string }) {
    if (path !== undefined && existsSync(path))
      throw new FileError("write", path, "it already exists: give the name of a new file");
    this.#path = path;
    this.#source = source;
  }

  get count(): number {
    return this.#count;
  }

  /** The file, if there is one by now. */
  get path(): string | undefined {
    return this.#count === 0 ? undefined : this.#path;
  }

  /** For people. */
  get text(): string {
    const place = this.#path === undefined ? "" : `, listed in ${this.#path}`;
    return `skipped ${this.#count} invalid ${this.#count === 1 ? "record" : "records"}${place}; the first: ${this.#first}`;
  }

  /** Writes at once, so that the file of a killed import is complete. */
  add({ line, name, row, text }: SourceRecord, reason: string): void {
    const written = row ?? (name === undefined ? text : `${name}:${text}`);
    if (this.#path !== undefined)
      try {
        this.#descriptor ??= openSync(
          this.#path,
          "wx",
          modeOfCopy({ source: this.#source === "-" ? undefined : this.#source, target: this.#path }),
        );
        writeFileSync(
          this.#descriptor,
          `${JSON.stringify({ line, reason, text: written.replace(/\r?\n$|\r$/, "") })}\n`,
        );
      } catch (error) {
        throw new FileError("write", this.#path, error);
      }
    if (this.#count === 0) this.#first = reason;
    this.#count += 1;
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
  }
}
