import { expect, test } from "vitest";
import { MUTANTS, type Rule, SCENES } from "./rules.ts";
import { search } from "./search.ts";

test.each(Object.entries(SCENES))(
  "a restore keeps both promises, and names what it leaves out, after each sequence of moves: %s",
  async (_, scene) => {
    const { statesCount, ...findings } = await search(scene);

    expect(findings).toEqual({});
    expect(statesCount).toBeGreaterThan(400);
  },
);

for (const [rule, [scene, breach]] of Object.entries(MUTANTS))
  test(`without the rule "${rule}", ${breach}`, async () => {
    // `Object.entries` loses the type of the keys.
    expect((await search(scene, rule as Rule)).breach).toBe(breach);
  });
