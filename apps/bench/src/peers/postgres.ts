/*
 * A PostgreSQL server of the measurement's own, on a Unix socket in a private directory.
 */
import { execFile, execFileSync } from "node:child_process";
import { chownSync, existsSync, readdirSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { start } from "@holdfast/processes";
import { withDirectory } from "../scratch.ts";
import { withServer } from "./with-server.ts";

/** Debian keeps the server's programs out of the path, in a folder for each version. */
const DEBIAN_VERSIONS = "/usr/lib/postgresql";

/** Runs `work` with the socket directory of a new server. Where PostgreSQL is not installed it says so, and the directory is undefined. */
export function withPostgres<T>(work: (host: string | undefined) => Promise<T>): Promise<T> {
  const programs = findPrograms();
  if (programs === undefined) {
    process.stderr.write("initdb is not installed: PostgreSQL is left out\n");
    return work(undefined);
  }
  return withDirectory(async (cwd) => {
    // The server does not run as root.
    const user = process.getuid?.() === 0 ? { uid: idOfNobody("-u"), gid: idOfNobody("-g") } : undefined;
    if (user !== undefined) chownSync(cwd, user.uid, user.gid);
    const data = ["-D", join(cwd, "data")];
    const settings = ["--username=postgres", "--auth=trust", "--no-locale", "--no-sync"];
    await promisify(execFile)(join(programs, "initdb"), [...data, ...settings], { cwd, ...user });
    const words = [...data, "-k", cwd, "-c", "listen_addresses="];
    const server = start([join(programs, "postgres"), ...words], {
      cwd,
      ...user,
      stdio: ["ignore", "ignore", "pipe"],
    });
    return await withServer(server, { ready: /ready to accept connections/, endSignal: "SIGINT" }, () =>
      work(cwd),
    );
  });
}

function findPrograms(): string | undefined {
  const versions = existsSync(DEBIAN_VERSIONS) ? readdirSync(DEBIAN_VERSIONS) : [];
  const folders = [
    ...(process.env["PATH"] ?? "").split(delimiter),
    ...versions.map((version) => join(DEBIAN_VERSIONS, version, "bin")),
  ];
  return folders.find((folder) =>
    ["initdb", "postgres"].every((program) => existsSync(join(folder, program))),
  );
}

function idOfNobody(which: "-u" | "-g"): number {
  return Number(execFileSync("id", [which, "nobody"], { encoding: "utf8" }));
}
