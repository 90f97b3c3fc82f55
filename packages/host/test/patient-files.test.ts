import { expect, onTestFinished, test, vi } from "vitest";
import { despiteHolds } from "../src/patient-files.ts";

function runOn(platform: NodeJS.Platform): void {
  const spy = vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  onTestFinished(() => spy.mockRestore());
}

/** A call that fails so many times, and then gives the number of its attempts. */
function failing(code: string, failuresCount: number): () => Promise<number> {
  let attemptsCount = 0;
  return async () => {
    attemptsCount += 1;
    if (attemptsCount <= failuresCount) throw Object.assign(new Error(code), { code });
    return attemptsCount;
  };
}

test.each([
  ["opening", "EBUSY"],
  ["removing", "EBUSY"],
  ["removing", "EPERM"],
] as const)("on Windows, %s a file outlasts a short hold that gives %s", async (use, code) => {
  runOn("win32");

  expect(await despiteHolds(use, failing(code, 2))).toBe(3);
});

test.each([
  ["win32", "opening", "EPERM"],
  ["win32", "removing", "ENOENT"],
  ["linux", "opening", "EBUSY"],
  ["darwin", "removing", "EPERM"],
] as const)("on %s, %s a file reports %s at once", async (platform, use, code) => {
  runOn(platform);

  await expect(despiteHolds(use, failing(code, 1))).rejects.toMatchObject({ code });
});

test("a hold that lasts is reported", { tags: "long" }, async () => {
  runOn("win32");

  await expect(despiteHolds("removing", failing("EBUSY", Infinity))).rejects.toMatchObject({ code: "EBUSY" });
});
