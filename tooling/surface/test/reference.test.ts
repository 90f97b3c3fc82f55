import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { packageReferenceOf, REFERENCE_PAGE, referenceOf } from "../src/reference.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

test("the reference of open agrees with the declarations; npm run reference writes it anew", () => {
  const page = referenceOf(ROOT);

  expect(readFileSync(join(ROOT, REFERENCE_PAGE), "utf8")).toBe(page);
  expect(page).toContain(
    "| `put(key: string, value: T, options?: SetOptions): Promise<void>` | Stores a value. |",
  );
  expect(page.match(/(?<=^### )(?:open|Database|Items|Collection|Queue|QueueTransaction)$/gm)).toEqual([
    "open",
    "Database",
    "Items",
    "Collection",
    "Queue",
    "QueueTransaction",
  ]);
  // Programs construct only the stores of adapters.
  const [own, ...adapters] = page.split("\n## holdfast/");
  expect(own).not.toContain("constructor");
  expect(adapters.map((section) => section.split("\n")[0])).toEqual([
    "keyv",
    "express-session",
    "express-rate-limit",
    "fastify-session",
    "socket.io",
    "unstorage",
  ]);
  for (const section of adapters) expect(section).toContain("(source: Source");
});

test("the reference of a package has its public names with their comments, and no deprecated one", () => {
  const page = packageReferenceOf(ROOT, "wire-format");

  expect(page).toContain("### toKey\n\nThe key for a text or for bytes.");
  expect(page).toContain("### u32\n\nUnsigned");
  expect(page).toMatch(/## Types that they name\n[^]*### BlockDevice\n/);
  expect(page).not.toContain("### writeFrame");
});
