import { SILENT_LOGGER, TransportError } from "@holdfast/environment";
import { expect, test } from "vitest";
import { Rejoining } from "../src/lasting/rejoining.ts";

test.each([
  ["auto", true],
  ["auto:7000", true],
  ["tls://192.0.2.7:7000", false],
])("a service at %s that is evicted while its host has no address waits for one: %s", (address, waits) => {
  const rejoining = new Rejoining({ role: "service", outlastsEvictions: true, log: SILENT_LOGGER });

  expect(rejoining.outlasts(new TransportError("ERR_HOLDFAST_LISTEN", "cannot listen", address))).toBe(waits);
});
