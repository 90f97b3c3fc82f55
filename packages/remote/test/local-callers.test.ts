import { SILENT_LOGGER } from "@holdfast/environment";
import { MemorySessionPorts } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { promote } from "../src/calls/dataset-calls.ts";
import { callLocally } from "../src/client/local-caller.ts";
import { serveLocally } from "../src/serving/local-listener.ts";

test("a command that computes for a minute does not find its member gone", async () => {
  const { clock, random, cryptography, transport } = new MemorySessionPorts();
  const ports = { clock, random, cryptography, transport };
  const place = { address: "memory:1", proof: { fsid: 1n, key: new Uint8Array(32), device: "volume" } };
  const hosting = () => Promise.reject(new RangeError("the member has answered"));
  await serveLocally({ ...place, hosting, log: SILENT_LOGGER }, ports);
  // The timers of the caller never fire, so it sends no heartbeat.
  const busy = {
    ...ports,
    clock: { now: () => 0, wallMs: () => 0, yield: async () => {}, at: () => () => {} },
  };
  const connected = callLocally({ ...place, signal: new AbortController().signal }, busy);

  await clock.advance(60_000);
  const outcome = (await connected)?.call(promote, { name: "main", id: 1n }).catch(String);
  await clock.advance(1000);

  expect(await outcome).toContain("the member has answered");
});
