import type { Readable } from "node:stream";
import { StringDecoder } from "node:string_decoder";

/** What a child prints. Make it right after the start: Node.js drops the unread output of a process that has ended. */
export class Transcript {
  /** Resolves with the whole text when the streams have closed. */
  readonly whole: Promise<string>;
  readonly #looks: Set<() => void> = new Set();
  #text = "";

  /** A stream that is no pipe is null, and adds nothing. */
  constructor(...streams: readonly (Readable | null)[]) {
    const pipes = streams.filter((stream) => stream !== null);
    this.whole = Promise.all(pipes.map((pipe) => this.#read(pipe))).then(() => this.#text);
  }

  /** The text so far. */
  get text(): string {
    return this.#text;
  }

  /** Resolves with the match once the text has one. @throws Error with the text if the streams close first, or `patienceMs` passes. */
  until(pattern: RegExp, patienceMs?: number): Promise<RegExpExecArray> {
    return new Promise((resolve, reject) => {
      const fail = (): void => reject(new Error(`the program did not print ${pattern}:\n${this.#text}`));
      const look = (): void => {
        const match = pattern.exec(this.#text);
        if (match === null) return;
        this.#looks.delete(look);
        resolve(match);
      };
      this.#looks.add(look);
      look();
      void this.whole.then(fail);
      if (patienceMs !== undefined) setTimeout(fail, patienceMs).unref();
    });
  }

  /** Resolves with the first line once it is complete. @throws Error if the streams close first. */
  async firstLine(): Promise<string> {
    return (await this.until(/^.*(?=\r?\n)/))[0];
  }

  async #read(pipe: Readable): Promise<void> {
    // `setEncoding` would give strings to the other readers of the pipe too.
    const decoder = new StringDecoder();
    pipe.on("data", (bytes: Buffer) => {
      this.#text += decoder.write(bytes);
      for (const look of this.#looks) look();
    });
    await new Promise((resolve) => pipe.once("close", resolve));
    this.#text += decoder.end();
  }
}
