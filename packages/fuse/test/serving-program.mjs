// A serving process whose files contain their names. Files in the folder that it is given tell it how to misbehave.
import { appendFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { serveMount } from "../dist/index.js";

const marker = (name) => join(process.argv[2], name);
const hangs = existsSync(marker("hang"));

await serveMount(() => {
  if (existsSync(marker("broken"))) throw new Error("no such tree");
  return {
    async stat(path) {
      if (path === "poison") process.exit(1);
      return path === "folder" ? { type: "folder" } : { type: "file", size: path.length, version: "1" };
    },
    *list(_path, { after = "0" }) {
      for (let number = Number(after) + 1; number <= 600; number += 1)
        yield { name: String(number), attributes: { type: "file" } };
    },
    async open(path) {
      appendFileSync(marker(`opened-by-${process.pid}`), `${path}\n`);
      return { read: async (offset, into) => (hangs ? hang() : Buffer.from(path).copy(into, 0, offset)) };
    },
  };
});

function hang() {
  appendFileSync(marker("hanging"), "");
  return new Promise(() => {});
}
