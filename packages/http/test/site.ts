/* A volume in memory with handlers on loopback, and a client that sends paths and headers exactly as they are given. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type IncomingHttpHeaders, type IncomingMessage, request, type RequestOptions } from "node:http";
import { buffer } from "node:stream/consumers";
import { SILENT_LOGGER } from "@holdfast/environment";
import { makeVolume, type Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { afterAll, beforeAll, onTestFinished } from "vitest";
import { type Listener, listenHttp } from "../src/listener.ts";
import { createObjectHandler, type ObjectHandlerOptions } from "../src/index.ts";

interface Answer {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

interface Site extends Listener {
  /** The facts of each log line. */
  readonly logged: object[];
  /** Resolves with the head, and reads no further. */
  begin(path: string, options?: RequestOptions): Promise<IncomingMessage>;
  ask(path: string, options?: RequestOptions): Promise<Answer>;
}

/** One volume for the tests of a file. */
export function useVolume(): () => Volume {
  let volume: Volume;
  beforeAll(async () => {
    const url = `memory:${randomUUID()}?size=128M`;
    await makeVolume(url);
    volume = await openPatientVolume(url);
  });
  afterAll(() => volume.close());
  return () => volume;
}

/** Serves until the test ends: by default the stores that exist now, with listings. */
export async function serve(volume: Volume, options: ObjectHandlerOptions = {}): Promise<Site> {
  const logged: object[] = [];
  const note = (facts: object): void => void logged.push(facts);
  const log = { ...SILENT_LOGGER, debug: note, warn: note };
  const stores =
    options.root === undefined ? (await volume.objectStores()).map(({ name }) => name) : undefined;
  const listener = await listenHttp(
    { host: "127.0.0.1", port: 0 },
    createObjectHandler(volume, { log, stores, list: true, ...options }),
    log,
  );
  onTestFinished(() => listener.close(0));
  const begin: Site["begin"] = async (path, settings) =>
    (await once(request(listener.url, { path, agent: false, ...settings }).end(), "response"))[0];
  const ask: Site["ask"] = async (path, settings) => {
    const response = await begin(path, settings);
    return { status: response.statusCode, headers: response.headers, text: String(await buffer(response)) };
  };
  return { ...listener, logged, begin, ask };
}
