/*
 * For Windows: works on a folder beside a scanner, as of an antivirus program. The scanner has each file open during every other attempt to
 * open, link, rename or delete it, without sharing if it can. Prints the result, and the calls that have failed on such a hold.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { promisify } from "node:util";

const WITHOUT_SHARING = 0x10000000;
const [met, refused] = [new Set(), new Set()];

function hold(path) {
  if (!String(path).includes("scanned") || fs.statSync(path, { throwIfNoEntry: false })?.isFile() !== true)
    return [];
  try {
    return [fs.openSync(path, WITHOUT_SHARING)];
  } catch {
    return [fs.openSync(path, "r")];
  }
}

function scanned(name, call) {
  return async (...given) => {
    const paths = given.slice(0, name === "rename" ? 2 : 1);
    const attempt = `${name} ${paths.join(" ")}`;
    if (met.delete(attempt)) return await call(...given);
    const descriptors = paths.flatMap(hold);
    try {
      return await call(...given);
    } catch (error) {
      if (descriptors.length > 0) {
        met.add(attempt);
        refused.add(name);
      }
      throw error;
    } finally {
      for (const descriptor of descriptors) fs.closeSync(descriptor);
    }
  };
}

for (const name of ["open", "readFile", "link", "rename", "rm", "unlink"])
  fs.promises[name] = scanned(name, fs.promises[name]);
const { open: openDescriptor } = fs;
fs.open = Object.assign((...given) => openDescriptor(...given), {
  [promisify.custom]: scanned("open", promisify(openDescriptor)),
});
syncBuiltinESMExports();

const { open } = await import("holdfast");
const warnings = [];
process.on("warning", ({ message }) => warnings.push(message));
let count = 0;
for (const options of [{ maxSizeBytes: 2 ** 28 }, { maxSizeBytes: 2 ** 29 }, { maxSizeBytes: Infinity }]) {
  const db = await open("scanned", options);
  count = await db.increment("count");
  await db.backup(`scanned-${count}.backup`);
  await db.close();
}
console.log(JSON.stringify({ count, warnings, names: fs.readdirSync("scanned"), refused: [...refused] }));
