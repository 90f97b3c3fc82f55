import { describe, expect, inject, test } from "vitest";
import { canMountDisks, losePower } from "../src/index.ts";
import { freshDirectory } from "./stage.ts";

const seed = Number(process.env["SEED"] ?? 1);
const command = inject("command");

describe.skipIf(!canMountDisks())(`a folder on ext4 that loses power (seed ${seed})`, () => {
  test("keeps its durable writes and whole transactions, and repeats no token or id", async () => {
    const { faults, strict, relaxed } = await losePower(await freshDirectory(), { count: 5, seed, command });

    expect(faults).toEqual([]);
    expect(strict).toBeGreaterThan(0);
    expect(relaxed).toBeGreaterThan(0);
  });

  test("is found at fault if no flush reaches the disk", async () => {
    const { faults } = await losePower(await freshDirectory(), { count: 1, seed, command, isPlanted: true });

    expect(faults).toContainEqual(expect.stringMatching(/^the strict write .* is lost$/));
  });
});
