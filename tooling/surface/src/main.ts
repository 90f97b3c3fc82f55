/*
 * `npm run surface`: writes the record of the entries `/stable`. Other packages import these within a range of versions, so a line of the
 * record changes or goes only with `-- --compatible`, by which a person confirms that the released packages still work.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { lostLines, stableRecordOf } from "./stable-record.ts";
import { STABLE_RECORD } from "./published.ts";

const { values } = parseArgs({ options: { compatible: { type: "boolean" } } });
const today = stableRecordOf(fileURLToPath(new URL("../../../", import.meta.url)));
const lost = lostLines(readFileSync(STABLE_RECORD, "utf8"), today);
if (lost.length > 0 && values.compatible !== true)
  throw new Error(
    `these lines of the record have changed or gone; if the released packages still work, pass -- --compatible:\n${lost.join("\n")}`,
  );
writeFileSync(STABLE_RECORD, today);
