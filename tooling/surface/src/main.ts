/* `npm run surface`: adds the new names of the entries `/stable` to their record, and refuses a change of the others. */
import { writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { brokenTypes } from "./compare-types.ts";
import { recordTypes } from "./declarations.ts";
import { STABLE_RECORD, stableEntries } from "./published.ts";

const entries = stableEntries(fileURLToPath(new URL("../../../", import.meta.url)));
const broken = brokenTypes(STABLE_RECORD, entries);
if (broken.length > 0) throw new Error(`the entries /stable may only grow:\n${broken.join("\n")}`);
const header = "// The types of the entries /stable. Made by `npm run surface`.";
writeFileSync(STABLE_RECORD, `${header}\n${recordTypes(entries)}\n`);
