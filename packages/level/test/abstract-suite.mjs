// Runs the test suite of abstract-level, and prints TAP.
//
//     node abstract-suite.mjs            each database is a new dataset of one volume in memory
//     node abstract-suite.mjs folders    each database is a new folder
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HoldfastLevel } from "@holdfast/level";
import suite from "abstract-level/test/index.js";
import { makeVolume, openVolume } from "holdfast";
import test from "tape";

// Each comparison of tape throws and catches dozens of errors.
Error.stackTraceLimit = 0;

let count = 0;
if (process.argv[2] === "folders") {
  const top = mkdtempSync(join(tmpdir(), "holdfast-level-"));
  process.on("exit", () => rmSync(top, { recursive: true }));
  const closed = new Set();
  const factory = (options) => {
    // A thousand volumes would fill the disk.
    for (const location of [...closed].slice(0, -4)) {
      rmSync(location, { recursive: true, force: true });
      closed.delete(location);
    }
    const db = new HoldfastLevel(join(top, String(count++)), { ...options, sizeBytes: 16 << 20 });
    db.on("closed", () => closed.add(db.location)).on("opening", () => closed.delete(db.location));
    return db;
  };
  suite({ test, factory });
} else {
  const url = "memory:suite?size=128M";
  await makeVolume(url);
  const volume = await openVolume(url);
  test.onFinish(() => volume.close());
  suite({ test, factory: (options) => new HoldfastLevel(volume, { ...options, dataset: `d${count++}` }) });
}
