import * as fc from "fast-check";
import { expect, test } from "vitest";
import { fromMarkedJson, notesOfMarkedJson, toMarkedJson, toTypedJson } from "../src/index.ts";
import { definedValue, PATIENT, runs, shown } from "./arbitraries.ts";

test("a value comes back, and a parser of JSON gets what an export has", PATIENT, async () => {
  const property = fc.property(definedValue, (value) => {
    const [text, { plain, notes }] = [toMarkedJson(value), toTypedJson(value)];

    expect(shown(fromMarkedJson(text))).toBe(shown(value));
    expect([JSON.parse(text), notesOfMarkedJson(text)]).toEqual([plain, notes]);
  });

  await fc.assert(property, runs(300));
});

test("the marks are those of the page on the format", () => {
  const digits = ["11", "2112", "10121", "11022", "10202", "1", "2", ""].join(" ");
  const marks = digits.replaceAll("0", "\t").replaceAll("1", "\n").replaceAll("2", "\r");

  expect(toMarkedJson({ to: "ada", dueAt: new Date("2020-01-01") })).toBe(
    `{"to":"ada","dueAt":"2020-01-01T00:00:00.000Z"}\r\t${marks}`,
  );
});

test("the marks of many parts below a long name are shorter than their JSON", () => {
  const text = toMarkedJson({ ["x".repeat(1000)]: Array.from({ length: 1000 }, () => -0) });

  expect(text.length).toBeLessThan(1.5 * text.trimEnd().length);
});

test("other white space after JSON marks nothing", () => {
  expect(["1 ", "[1]\r\n", '"\\r\\t "\n'].map(fromMarkedJson)).toEqual([1, [1], "\r\t "]);
});
