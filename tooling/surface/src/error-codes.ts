import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** The codes of errors that the built packages can throw. */
export function recordErrorCodes(root: string): readonly string[] {
  const packages = readdirSync(join(root, "packages")).map((name) => join("packages", name));
  // Only `dist` is searched: the links in `node_modules` lead through the other packages again and again.
  const codes = [...packages, "apps/node"]
    .map((folder) => join(root, folder, "dist"))
    .filter((dist) => existsSync(dist))
    .flatMap((dist) =>
      readdirSync(dist, { recursive: true, encoding: "utf8" })
        .filter((path) => path.endsWith(".js"))
        .flatMap(
          (path) => readFileSync(join(dist, path), "utf8").match(/(?<=")ERR_HOLDFAST_\w+(?=")/g) ?? [],
        ),
    );
  return [...new Set(codes)].toSorted().map((code) => `error ${code}: code`);
}
