import { processOf } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { proofOfCopy } from "../../src/files/copy-proof.ts";

const OWN = processOf(1);

/** Its file system is not one that a single kernel is known to own, like a folder that guests share. */
const SHARED_FILE = { url: "/proc/version", isLocal: true, identity: "file:0:1:2" };

test.each([
  ["a file beside a server of the same boot", SHARED_FILE, processOf(2), true],
  [
    "a file in a folder that the server's guest may share",
    SHARED_FILE,
    processOf(2, { bootId: "other" }),
    false,
  ],
  [
    "a file that the server may reach over a network",
    SHARED_FILE,
    processOf(2, { isDeviceLocal: false }),
    false,
  ],
  ["a disk that looks local", { ...SHARED_FILE, identity: "disk:254:16" }, processOf(2), false],
  ["a file behind a network", { ...SHARED_FILE, isLocal: false }, processOf(2), false],
])("only certain copies need no operator: %s (B10)", async (_, device, server, isProven) => {
  expect((await proofOfCopy(device, OWN))(server)).toBe(isProven);
});
