/* Web apps for the tests of adapters, in this process or in others. */
import { once } from "node:events";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { pathToFileURL } from "node:url";
import { HOLDFAST, newFolder, Program } from "@holdfast/workplace";
import type { Express } from "express";
import { onTestFinished } from "vitest";
import { openHere } from "@holdfast/database/test/stage";

/** An expression for a program's text that imports a package, or a subpath of this one. */
export function imported(name: string): string {
  const path = createRequire(name.startsWith("holdfast/") ? HOLDFAST : import.meta.url).resolve(name);
  return `(await import(${JSON.stringify(pathToFileURL(path).href)}))`;
}

/** A folder that a patient handle keeps open. An adapter takes no times, and shares the member of that handle. */
export async function patientFolder(): Promise<string> {
  const folder = await newFolder();
  await openHere(folder);
  return folder;
}

/** Serves an app until the test ends, and gives its address. */
export async function serve(app: Express): Promise<string> {
  const server = app.listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Serves an app in a process of its own. The text sees `app` and `folder`. Its adapters share the member of a patient handle. */
export async function startWorker(
  folder: string,
  text: string,
): Promise<{ readonly program: Program; readonly url: string }> {
  const program = new Program(
    folder,
    `await open(folder);
    const app = ${imported("express")}.default();
    ${text}
    const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));`,
  );
  return { program, url: `http://127.0.0.1:${await program.line()}` };
}

/** A store that is closed after the test. */
export function closedLater<T extends { close(): Promise<void> }>(store: T): T {
  onTestFinished(() => store.close());
  return store;
}
