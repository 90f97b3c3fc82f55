/* The readers of an import under mutated text. They are private to the command, so tooling/fuzz cannot reach them. */
import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { BY_ID, EXPORTED, NUMBERED, read } from "./read-source.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const COUNT = Number(process.env["COUNT"] ?? 25);
const LETTERS = ["", ...'"",,;:\\{}[] \t\r\n\n\0é1\uFEFF'.split("")];

test.each([
  { rule: BY_ID, source: 'Title\nid,a\n1,"x\r\n""y"""\n2,z\n' },
  { rule: NUMBERED, source: 'sep=;\na; b\nx; "y"\nv; w' },
  { rule: NUMBERED, source: '{"a":"\\""}\n{\n "b": [{}]\n}{"c":1}\r\n7\n' },
  { rule: BY_ID, source: " id | a  \n----+----\n  1 | x +\n    | y\n  2 | z\n(2 rows)\n" },
  { rule: BY_ID, source: "id\ta\n1\tx\\\ny\\303\\251\n2\t\\N\n\\.\n", cells: "postgres" as const },
  { rule: EXPORTED, source: '{"a":[1],\n"b":"x"}' },
  { rule: BY_ID, source: '{"x":{"y":[1]},"a":[{"id":1},{"id":2}]}', at: "a" },
])(
  `changed at random, $source is read or refused, and alike in pieces of any size (SEED=${SEED})`,
  async ({ rule, source, at, cells }) => {
    const random = new SeededRandom(SEED);
    const below = (bound: number): number => Number(random.u64() % BigInt(bound));
    for (let round = 0; round < COUNT; round += 1) {
      const letters = source.split("");
      for (let edit = below(3); edit >= 0; edit -= 1)
        letters.splice(below(letters.length), below(3), LETTERS[below(LETTERS.length)] ?? "");

      const { error = "none" } = await read(letters.join(""), rule, { at, cells, skips: true });

      expect(error).toMatch(/^(?:none|UsageError)/);
    }
  },
);
