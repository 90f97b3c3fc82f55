/* `SEED=7` draws other schemas, and `SCHEMAS=1000` more of them. */
import * as v from "valibot";
import { expect, test } from "vitest";
import { openHere } from "../stage.ts";
import { Choices } from "./model/choices.ts";
import { Schemas, unsalted, type Value } from "./model/schemas.ts";
import { collectWarnings } from "./warnings.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const SCHEMAS = Number(process.env["SCHEMAS"] ?? 25);
const EDITS_COUNT = 6;

test.for(["zod", "valibot"] as const)(
  "an update converts each input once, and one that returns its argument changes nothing: %s",
  async (library) => {
    const db = await openHere(":memory:");
    collectWarnings();
    for (let seed = SEED; seed < SEED + SCHEMAS; seed += 1) {
      const drawn = new Schemas(new Choices(seed)).record();
      const parse = (input: Value) =>
        library === "zod" ? drawn.zod.parse(input) : v.parse(drawn.valibot, input);
      const records = await db.collection<Value>("records", { schema: drawn[library] });
      let input = drawn.input();
      await records.put("key", input);

      for (let count = 0; count < EDITS_COUNT; count += 1) {
        const stored = await records.get("key");
        expect(await records.update("key", (record) => record), `seed ${seed}`).toEqual(stored);
        const edit = drawn.edit(input);
        input = edit(input);
        expect(unsalted(await records.update("key", edit)), `seed ${seed}`).toEqual(unsalted(parse(input)));
      }
      const stored = await records.get("key");
      await records.migrate(`same-${seed}`, (record) => record);
      expect(await records.get("key"), `seed ${seed}`).toEqual(stored);
    }
  },
);
