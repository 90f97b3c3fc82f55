import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";

import type { StreamBypass } from "@holdfast/environment";
import { expect, onTestFinished, test, vi } from "vitest";

import { feedCommand, readCommand, runCommand } from "../../src/commands/run-command.ts";

/** One stream from a command to another, with all that it tells. */
interface Move {
  readonly result: Promise<{ readonly stdout: string }>;
  /** Bytes that went past this process, each time that it was told. */
  readonly movedBytes: number[];
  /** Bytes that came through it. */
  seenBytes: number;
}

function move(source: string, target: string, signal?: AbortSignal): Move {
  const movedBytes: number[] = [];
  const bypass: StreamBypass = { moved: (bytes) => movedBytes.push(bytes) };
  const options = { signal, bypass };
  async function* seen(): AsyncGenerator<Uint8Array> {
    for await (const piece of readCommand(["sh", "-c", source], options)) {
      moving.seenBytes += piece.byteLength;
      yield piece;
    }
  }
  const moving = {
    result: feedCommand(["sh", "-c", target], seen(), options),
    movedBytes,
    seenBytes: 0,
  };
  return moving;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

function allChildren(): string[] {
  return readFileSync(`/proc/self/task/${process.pid}/children`, "utf8").split(" ");
}

/** Earlier test files of this process keep some for later ones. */
const OLDER_CHILDREN = new Set(allChildren());

/** Processes that this file has started, and that are still there. */
function children(): string {
  return allChildren()
    .filter((pid) => !OLDER_CHILDREN.has(pid))
    .join(" ");
}

test("most of a long stream goes past this process, and arrives whole and counted", async () => {
  const numbers = "seq 1 6000000";
  const { stdout: expected } = await runCommand(["sh", "-c", `${numbers} | cksum`]);

  const moving = move(numbers, "cksum");

  expect((await moving.result).stdout).toBe(expected);
  expect(moving.seenBytes + sum(moving.movedBytes)).toBe(Number(expected.split(" ")[1]));
  expect(moving.seenBytes).toBeLessThan(6_000_000);
});

test("the last words of a relay are not counted as bytes of the stream", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-relay-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  // This one outlives its last words, so that a look is sure to come after them.
  writeFileSync(join(folder, "dd"), '#!/bin/sh\ncommand -p dd "$@" && sleep 0.5\n', { mode: 0o755 });
  vi.stubEnv("PATH", `${folder}:${process.env["PATH"]}`);

  const moving = move("head -c 20000000 /dev/zero", "wc -c");

  expect((await moving.result).stdout).toBe("20000000\n");
  expect(moving.seenBytes + sum(moving.movedBytes)).toBe(20_000_000);
});

test("what goes past this process is told while it goes", async () => {
  const piece = "head -c 6000000 /dev/zero";
  const folder = mkdtempSync(join(tmpdir(), "holdfast-relay-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const after = (gate: string): string => `until [ -e ${folder}/${gate} ]; do sleep 0.05; done`;
  const moving = move(`${piece}; ${after("a")}; ${piece}; ${after("b")}; ${piece}`, "cat >/dev/null");
  for (const gate of ["a", "b"]) {
    const toldCount = moving.movedBytes.length;
    await expect.poll(() => moving.movedBytes.length).toBeGreaterThan(toldCount);
    writeFileSync(join(folder, gate), "");
  }
  await moving.result;

  expect(moving.movedBytes.length).toBeGreaterThanOrEqual(3);
  expect(moving.seenBytes + sum(moving.movedBytes)).toBe(18_000_000);
});

test("a sender that fails late is the cause, and not the end of its stream", async () => {
  const { result } = move("head -c 20000000 /dev/zero; echo torn >&2; exit 1", "cat >/dev/null");

  await expect(result).rejects.toThrow("sh -c: torn");
});

test("a receiver that refuses late is the cause, and its sender is ended", async () => {
  const { result } = move("cat /dev/zero", "head -c 20000000 >/dev/null; echo full >&2; exit 1");

  await expect(result).rejects.toThrow("sh -c: full");
  await expect.poll(children).toBe("");
});

test("a stream that is cancelled midway leaves no command behind", async () => {
  const aborter = new AbortController();
  const moving = move("cat /dev/zero", "cat >/dev/null", aborter.signal);
  while (moving.movedBytes.length === 0) await wait(10);
  expect(children()).not.toBe("");

  aborter.abort();

  await expect(moving.result).rejects.toMatchObject({ name: "CancelledError" });
  await expect.poll(children).toBe("");
});

test("a sender that stands still is cancelled, too", async () => {
  const aborter = new AbortController();
  const moving = move("head -c 9000000 /dev/zero; exec sleep 60", "cat >/dev/null", aborter.signal);
  while (moving.movedBytes.length === 0) await wait(10);
  expect(children()).not.toBe("");

  aborter.abort();

  await expect(moving.result).rejects.toMatchObject({ name: "CancelledError" });
  await expect.poll(children).toBe("");
});

test("all bytes are counted when the receiver ends before its sender", async () => {
  const moving = move("head -c 9000000 /dev/zero; exec sleep 60", "head -c 9000000 | wc -c");

  expect((await moving.result).stdout.trim()).toBe("9000000");
  expect(moving.seenBytes + sum(moving.movedBytes)).toBe(9_000_000);
  await expect.poll(children).toBe("");
});
