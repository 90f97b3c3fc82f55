/* Orders the commands in the help by task. What the user of a folder needs comes first. */
import type { Command } from "commander";

const GROUPS: Readonly<Record<string, string>> = {
  "Look at a database:": "status browse get scan count ttl watch df",
  "Change its items:": "init put del incr import export dataset",
  "Jobs and locks:": "queue lock locks",
  "Keep it safe and small:": "backup restore moments verify check repair reindex shrink",
  "Snapshots and replicas:": "snapshot diff rollback clone bookmark hold release replicate promote",
  "Objects and caches:": "object cache fill serve mount",
  "Volumes on disks, and several hosts:": "mkfs grow run doctor fence tune renew client",
  "Set up this machine:": "unit completion man",
};

/** Call it after all commands were added. */
export function groupCommands(program: Command): void {
  const places = Object.entries(GROUPS).flatMap(([heading, names]) =>
    names.split(" ").map((name) => ({ heading, name })),
  );
  const placeOf = (command: Command): number => places.findIndex(({ name }) => name === command.name());
  // Hidden commands have no group.
  for (const command of program.commands) command.helpGroup(places[placeOf(command)]?.heading ?? "");
  program.commandsGroup("Set up this machine:").helpCommand(true);
  // Commander lists the groups in the order of their first commands, and has no call that orders these.
  (program.commands as Command[]).sort((one, other) => placeOf(one) - placeOf(other));
}
