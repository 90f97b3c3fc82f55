import { expect, test } from "vitest";
import { mountVerdicts } from "../../../src/cli/doctor/mount-verdicts.ts";

const NFS = { point: "/mnt", type: "nfs4", source: "storage:/v" };

test("a soft mount is a problem that names the option and its remedy", () => {
  expect(mountVerdicts({ ...NFS, options: ["rw", "vers=4.1", "soft", "proto=tcp"] })).toEqual([
    {
      status: "problem",
      message: expect.stringMatching(/^\/mnt is mounted with "soft": /),
      remedy: expect.stringContaining('"hard"'),
    },
  ]);
});

test("a hard mount of NFS 4.1 is fine, and a mount that is not listed is not called so", () => {
  expect(mountVerdicts({ ...NFS, options: ["rw", "vers=4.1", "hard"] })).toMatchObject([{ status: "ok" }]);
  expect(mountVerdicts(undefined)).toMatchObject([{ status: "unknown" }]);
});
