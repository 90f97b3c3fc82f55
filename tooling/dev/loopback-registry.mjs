// A registry on loopback for the trial of a release: `node loopback-registry.mjs FOLDER UPSTREAM`. It prints its URL, and ends with its input.
//
// It takes Holdfast's packages from anybody, and never asks upstream for them. It only reads all other packages.
// This is JavaScript because `src` must also compile where npm builds a git URL, without the tools for development.
import { join } from "node:path";
import { runServer } from "verdaccio";

const [folder, upstream] = process.argv.slice(2);
const own = { access: "$all", publish: "$all" };

const server = await runServer({
  configPath: join(folder, "config.yaml"),
  self_path: join(folder, "config.yaml"),
  storage: join(folder, "storage"),
  // A failed request to upstream becomes a 404, which npm does not repeat. On a busy machine, a kept connection may have closed unnoticed.
  uplinks: {
    upstream: { url: upstream, timeout: "300s", max_fails: 1000, agent_options: { keepAlive: false } },
  },
  packages: { holdfast: own, "@holdfast/*": own, "**": { access: "$all", proxy: "upstream" } },
  max_body_size: "100mb",
  web: { enable: false },
  log: { type: "stderr", format: "json", level: "error" },
});
server.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}/`));
process.stdin.resume().once("end", () => process.exit());
