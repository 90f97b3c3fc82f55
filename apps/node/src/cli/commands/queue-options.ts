/* The options of `holdfast queue`. The implementations are loaded on demand. */
import type { JobState } from "@holdfast/job-queue";
import { parseCount } from "@holdfast/text";
import { type Command, Option } from "commander";
import { common, type CommonOptions, reachOf } from "../options/common-options.ts";

const QUEUE_TEXT = "the name of a queue";

const CHANGES = [
  ["retry", "let failed jobs wait again, with all their attempts", ["failed"]],
  ["remove", "delete jobs that are not running", ["failed", "completed"]],
  ["cancel", "delete jobs that have not completed, and abort those that are running", []],
] as const;

const PAUSES = [
  ["pause", "keep all workers from taking jobs"],
  ["resume", "end a pause"],
] as const;

const load = (): Promise<typeof import("./queue.ts")> => import("./queue.ts");

/** Adds the commands on queues to the program. */
export function addQueueCommands(program: Command): void {
  const queue = program.command("queue").description("list and change jobs and schedules; pause queues");
  common(queue.command("list").description("list the queues, or the jobs of one"))
    .argument("[queue]", QUEUE_TEXT)
    .addOption(
      new Option("--state <state>", "only these jobs").choices([
        "waiting",
        "delayed",
        "active",
        "completed",
        "failed",
      ]),
    )
    .option("--limit <count>", "the most jobs of each state", "100")
    .option("--cursor <cursor>", "go on after an earlier list of that state")
    .action(async (url: string, name: string | undefined, flags: CommonOptions & ListFlags) => {
      const limit = parseCount("--limit", flags.limit, { least: 1, most: 10_000 });
      const { state, cursor } = flags;
      return (await load()).runQueueList({ url, name, reach: reachOf(flags) }, { state, cursor, limit });
    });
  common(queue.command("show").description("show a job with its data, progress, result and error"))
    .argument("<queue>", QUEUE_TEXT)
    .argument("<id>", "the id of a job")
    .action(async (url: string, name: string, id: string, flags: CommonOptions) =>
      (await load()).runQueueShow({ url, name, reach: reachOf(flags) }, id),
    );
  for (const [verb, description, states] of CHANGES) {
    const command = common(queue.command(verb).description(description))
      .argument("<queue>", QUEUE_TEXT)
      .argument(states.length === 0 ? "<ids...>" : "[ids...]", "the ids of jobs");
    for (const state of states) command.option(`--${state}`, `all ${state} jobs, in place of ids`);
    command.action(
      async (
        url: string,
        name: string,
        ids: string[],
        flags: CommonOptions & Partial<Record<JobState, true>>,
      ) =>
        (await load()).runQueueChange(
          { url, name, reach: reachOf(flags) },
          { verb, ids, states: states.filter((state) => flags[state]) },
        ),
    );
  }
  common(queue.command("schedules").description("list the schedules of a queue"))
    .argument("<queue>", QUEUE_TEXT)
    .action(async (url: string, name: string, flags: CommonOptions) =>
      (await load()).runQueueSchedules({ url, name, reach: reachOf(flags) }),
    );
  common(queue.command("unschedule").description("remove a schedule, and keep its jobs"))
    .argument("<queue>", QUEUE_TEXT)
    .argument("<schedule>", "the name of a schedule")
    .action(async (url: string, name: string, schedule: string, flags: CommonOptions) =>
      (await load()).runQueueUnschedule({ url, name, reach: reachOf(flags) }, schedule),
    );
  for (const [verb, description] of PAUSES)
    common(queue.command(verb).description(description))
      .argument("<queue>", QUEUE_TEXT)
      .action(async (url: string, name: string, flags: CommonOptions) =>
        (await load()).runQueuePause({ url, name, reach: reachOf(flags) }, verb === "pause"),
      );
}

interface ListFlags {
  readonly state?: JobState;
  readonly limit: string;
  readonly cursor?: string;
}
