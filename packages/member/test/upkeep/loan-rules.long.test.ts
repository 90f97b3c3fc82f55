import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as rig from "./ruin-rig.ts";

const without = await importMutants<typeof rig>(new URL("ruin-rig.ts", import.meta.url), [
  "loans-from-the-dead",
  "loans-repaid",
]);

test("a server borrows no block that an unconfirmed process may write to (S3)", async () => {
  expect(await rig.borrowsFromUnconfirmed()).toBe(false);
  expect(await without("loans-from-the-dead").borrowsFromUnconfirmed()).toBe(true);
});

test("borrowed blocks leave the free space before any block is taken from there (S3)", async () => {
  expect(await rig.isSoundAfterLoan()).toBe(true);
  expect(await without("loans-repaid").isSoundAfterLoan()).toBe(false);
});
