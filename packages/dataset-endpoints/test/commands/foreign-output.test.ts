import { spawn } from "node:child_process";

import { expect, onTestFinished, test } from "vitest";

import { btrfsEndpoint, type StartCommand, zfsEndpoint } from "@holdfast/dataset-endpoints";

const run: StartCommand = () => spawn("printf", [String.raw`Backups are checked on \033[1mMondays\n`]);

test.each([
  ["ZFS", () => zfsEndpoint({ root: "tank", run })],
  ["btrfs", () => btrfsEndpoint({ root: "/mnt/data", run })],
])("a line of a login shell is named as the cause, and not taken for a name of %s", async (_, open) => {
  const endpoint = open();
  onTestFinished(() => endpoint.close());

  await expect(endpoint.dataset("")).rejects.toThrow(
    /"Backups are checked on \\u\{1b\}\[1mMondays".*login shell/,
  );
});
