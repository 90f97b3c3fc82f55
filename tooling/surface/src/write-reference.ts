/* `npm run reference`: writes the reference of `open` anew. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { REFERENCE_PAGE, referenceOf } from "./reference.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
writeFileSync(join(root, REFERENCE_PAGE), referenceOf(root));
