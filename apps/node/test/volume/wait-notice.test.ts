import { SILENT_LOGGER } from "@holdfast/environment";
import { withWaitNotices } from "@holdfast/volume-node";
import { expect, test } from "vitest";
import { OpeningDiagnostics } from "../../src/cli/reach/opening-diagnostics.ts";

test("a program without a log is told once of a wrong address, and of a partition that lasts", () => {
  const told: string[] = [];
  const log = withWaitNotices(SILENT_LOGGER, (message) => told.push(message));

  log.warn({ event: "election.server-stays" }, "a moment");
  log.warn({ event: "election.host-only" }, "wrong address");
  log.warn({ event: "election.host-only", leftOutCount: 9 }, "wrong address again");
  log.warn({ event: "election.server-stays", leftOutCount: 9 }, "a minute");

  expect(told).toEqual(["wrong address", "a minute"]);
});

test("a command that gives up says why it did not serve itself, whatever failed later", () => {
  const diagnostics = new OpeningDiagnostics({ url: "v", tell: () => {}, onRecovery: () => {} });

  diagnostics.warn({ event: "election.host-only" }, "wrong address");
  diagnostics.warn({ event: "session.dial-failed", err: new Error("no route") }, "");

  expect(diagnostics.latest).toMatch(/no route; wrong address$/);
});
