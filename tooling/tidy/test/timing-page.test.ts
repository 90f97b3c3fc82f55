/*
 * The manual lists the default times that operators change, and the internals list the others. Here both are held to them.
 */
import { readFileSync } from "node:fs";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { expect, test } from "vitest";
import { REPOSITORY_ROOT } from "../src/index.ts";

const page = ["docs/hosts/timing.md", "docs/internals/rare-cases/hosts.md"]
  .map((path) => readFileSync(new URL(path, REPOSITORY_ROOT), "utf8"))
  .join("");

test("the pages list every time with its default", () => {
  const rows = [...page.matchAll(/^\| `([\w.]+)` \| (\d+) \|/gm)].map(([, name = "", value]) => [
    name,
    Number(value),
  ]);

  expect(Object.fromEntries(rows)).toEqual(flatten(DEFAULT_MEMBER_TIMING));
});

/** `{ session: { heartbeatMs: 1 } }` as `{ "session.heartbeatMs": 1 }`. */
function flatten(times: object, prefix = ""): Readonly<Record<string, unknown>> {
  const entries = Object.entries(times).flatMap(([name, value]: [string, unknown]) =>
    typeof value === "object" && value !== null
      ? Object.entries(flatten(value, `${prefix}${name}.`))
      : [[`${prefix}${name}`, value] as const],
  );
  return Object.fromEntries(entries);
}
