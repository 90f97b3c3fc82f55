import { expect, test } from "vitest";
import {
  formatDuration,
  formatSize,
  parseDuration,
  parseKey,
  parseSize,
  tableLines,
  UsageError,
} from "../src/index.ts";

test("a size is rounded down to whole blocks, and shown in powers of 1024", () => {
  expect(parseSize("8191")).toBe(4096n);
  expect(formatSize(parseSize("1536MiB"))).toBe("1.5 GiB");
});

test("a duration is shown in its two largest units", () => {
  expect(formatDuration(parseDuration("1h30m15s"))).toBe("1 h 30 min");
});

test("text is refused if only its beginning can be read", () => {
  expect(() => parseSize("4Gx")).toThrow(UsageError);
  expect(() => parseDuration("1h30")).toThrow(UsageError);
  expect(() => parseKey("616", "hex")).toThrow(UsageError);
});

test("a column is as wide as its longest cell", () => {
  expect(
    tableLines([
      ["ada", "1815"],
      ["grace", "1906"],
    ]),
  ).toEqual(["ada    1815", "grace  1906"]);
});
