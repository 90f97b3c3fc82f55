/* The suite `clients` at a size of your choice: `npm run soak -- clients --count 1000 --seconds 5`. */
import { parseArgs } from "node:util";
import { tableOf } from "../report.ts";
import { measureClients } from "./clients-suite.ts";

const { values } = parseArgs({
  options: { count: { type: "string", default: "1000" }, seconds: { type: "string", default: "5" } },
});
const count = Number(values.count);
const durationMs = 1000 * Number(values.seconds);
if (!Number.isInteger(count) || count < 1 || !(durationMs > 0))
  throw new RangeError("--count and --seconds take positive numbers");

process.stdout.write(tableOf(await measureClients({ count, durationMs })));
