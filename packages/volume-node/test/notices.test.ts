import { expect, test } from "vitest";
import { noticeLog, noticeOf } from "../src/notices.ts";

const UNSAFE = {
  event: "device.unsafe-mount",
  mount: "/mnt",
  option: "soft",
  danger: "a write may land later",
  advice: 'mount with "hard"',
};

test("a user without a log is told the unsafe option of a mount, and the remedy", () => {
  const told: string[][] = [];

  noticeLog("/mnt/v.hf", (...words) => void told.push(words)).warn(UNSAFE, "");

  expect(told).toEqual([
    [
      '/mnt/v.hf can lose data, because /mnt is mounted with "soft": a write may land later; mount with "hard" (docs/hosts/nfs.md)',
      "device.unsafe-mount",
    ],
  ]);
});

test("a command does not repeat that warning when it joins", () => {
  expect(noticeOf("/mnt/v.hf", UNSAFE)).toBeUndefined();
});
