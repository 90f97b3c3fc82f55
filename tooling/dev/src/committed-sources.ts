/* A git URL for the files as they are here, committed or not. */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { ROOT } from "./workspace.ts";

/** A repository to install from. */
export interface Sources {
  readonly url: string;
  readonly commit: string;
}

/** Makes a repository in a new folder, with a change if one is given. */
export function commitSources(folder: string, change?: (folder: string) => void): Sources {
  const git = (...args: readonly string[]): string =>
    execFileSync(
      "git",
      ["-C", folder, "-c", "user.name=holdfast", "-c", "user.email=holdfast@localhost", ...args],
      {
        encoding: "utf8",
        stdio: ["ignore", "pipe", "inherit"],
      },
    ).trim();
  mkdirSync(folder);
  git("init", "--quiet", "--initial-branch=main");
  // Each installation clones it, and would spend seconds on compressing it.
  git("config", "core.compression", "0");
  git("config", "pack.window", "0");
  git(`--work-tree=${ROOT}`, "add", "--all", ROOT);
  git("commit", "--quiet", "--message=The files as they are");
  if (change !== undefined) {
    git("reset", "--quiet", "--hard");
    change(folder);
    git("commit", "--quiet", "--all", "--message=A change");
  }
  return { url: `git+${pathToFileURL(folder).href}`, commit: git("rev-parse", "HEAD") };
}
