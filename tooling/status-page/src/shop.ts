/* A cluster of real processes in a temporary folder. */
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Child, start, Transcript } from "@holdfast/processes";
import { makeVolume, openVolume } from "holdfast";

/** The path of `holdfast`. */
export const COMMAND: string = fileURLToPath(new URL("./main.js", import.meta.resolve("holdfast")));
const WORKER = fileURLToPath(new URL("./worker-process.js", import.meta.url));

/** A volume with its processes. */
export class Shop {
  // The title of the page shows the name of this folder.
  readonly #folder = join(mkdtempSync(join(tmpdir(), "holdfast-shop-")), "data");
  readonly #children: Child[] = [];

  /** Makes the volumes, and the origin of a cache. */
  async prepare(): Promise<void> {
    mkdirSync(this.#folder);
    for (const label of ["shop", "backup"])
      await makeVolume(join(this.#folder, `${label}.hf`), { sizeBytes: 256n << 20n, label });
    mkdirSync(join(this.#folder, "origin"));
    for (let index = 0; index < 24; index += 1)
      writeFileSync(join(this.#folder, "origin", `${index}.jpg`), randomBytes(1 << 20));
    await using volume = await openVolume(join(this.#folder, "shop.hf"));
    for (const name of ["orders", "sessions"]) await volume.createDataset(name);
    const products = await volume.dataset();
    for (let first = 0; first < 20_000; first += 500)
      await products.batch(
        Array.from({ length: 500 }, (_, index) => ({
          key: `product/${first + index}`,
          value: randomBytes(1200),
        })),
      );
  }

  /** Starts `holdfast run --http`, and resolves once it is a member. */
  async member(name: string): Promise<{ readonly url: string; readonly child: Child }> {
    const child = this.#start(
      COMMAND,
      "run",
      "shop.hf",
      "--name",
      name,
      "--http",
      "127.0.0.1:0",
      "--json",
      "--log-level",
      "error",
    );
    return { url: JSON.parse(await new Transcript(child.process.stdout).firstLine()).http, child };
  }

  /** Starts programs that use the volume. */
  work(names: readonly string[]): void {
    for (const [place, name] of names.entries()) this.#start(WORKER, name, String(place));
  }

  /** Replicates the volume once. */
  async backUp(): Promise<void> {
    const child = this.#start(
      COMMAND,
      "replicate",
      "shop.hf",
      "backup.hf",
      "--snapshot",
      "--job",
      "backup",
      "--quiet",
    );
    if ((await child.ended) !== 0) throw new Error("the backup failed");
  }

  /** Kills all processes. */
  kill(): void {
    for (const child of this.#children) child.signal("SIGKILL");
  }

  /** Also removes the folder. */
  close(): void {
    this.kill();
    rmSync(dirname(this.#folder), { recursive: true, maxRetries: 3 });
  }

  #start(...args: readonly string[]): Child {
    const env = { ...process.env, XDG_STATE_HOME: this.#folder, XDG_RUNTIME_DIR: this.#folder };
    const child = start([process.execPath, ...args], {
      cwd: this.#folder,
      env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.#children.push(child);
    return child;
  }
}
