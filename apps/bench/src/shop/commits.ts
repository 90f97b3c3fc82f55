/* The commits of a folder's server, as `holdfast status` counts them. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

interface Status {
  readonly term: string;
  readonly commits: number;
}

/** Begins to count. The function gives the commits since then, or undefined after an election, with which the count starts again. */
export async function countCommits(
  command: string,
  folder: string,
): Promise<() => Promise<number | undefined>> {
  const before = await statusOf(command, folder);
  return async () => {
    const after = await statusOf(command, folder);
    return after.term === before.term ? after.commits - before.commits : undefined;
  };
}

async function statusOf(command: string, folder: string): Promise<Status> {
  const words = [command, "status", folder, "--json"];
  const { stdout } = await promisify(execFile)(process.execPath, words, {
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  const { term, commits } = JSON.parse(stdout) as Partial<Status>;
  if (term === undefined || commits === undefined)
    throw new Error("the status lacks its term or its commits");
  return { term, commits };
}
