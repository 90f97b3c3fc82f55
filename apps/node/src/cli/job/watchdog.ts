/*
 * A process that kills a job when this process is killed, because the lock is free then. It is a shell, which needs little memory and is
 * quick to act. It finds the processes that job.ts finds, by the quickest ways first.
 */
import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import { type JobMarks, MARK_DESCRIPTOR, MARK_VARIABLE } from "./job-marks.ts";

/** Where the command runs. */
export interface JobPlace {
  /** The argument of `kill` for its group, or for its first process; undefined when that is gone, and its number may be used again. */
  readonly target: number | undefined;
  /** Undefined if `/proc` cannot be used. */
  readonly session: number | undefined;
}

/** Each line of the input replaces the place. The rounds repeat, since a process may fork before it is hit. */
const SCRIPT = `
trap '' HUP INT QUIT TERM
target=none session=none
while read -r first second; do
  [ "$first" = ended ] && exit
  target=$first session=$second
done
[ "$target" = none ] || kill -s KILL -- "$target"
[ "$session" = none ] && exit
mark=$1 killed=" $$ "
hit() {
  case $killed in *" $1 "*) return ;; esac
  kill -s KILL "$1"
  killed="$killed$1 " found=yes
}
for round in 1 2 3 4 5 6 7 8 9 10; do
  found=no
  for path in /proc/[0-9]*; do
    [ "$path/fd/${MARK_DESCRIPTOR}" -ef /proc/$$/fd/${MARK_DESCRIPTOR} ] && hit "\${path#/proc/}"
  done
  for path in $(grep -lsF "${MARK_VARIABLE}=$mark" /proc/[0-9]*/environ); do
    path=\${path%/environ}
    read -r stat < "$path/stat" || continue
    set -- \${stat##*) }
    [ "$4" = "$session" ] && hit "\${path#/proc/}"
  done
  [ $found = no ] && exit
done`;

/** The watchdog of one job. */
export class Watchdog {
  readonly pid: number | undefined;
  readonly #input: Writable | undefined;

  constructor({ id, file }: JobMarks, warn: (message: string) => void) {
    const child = spawn("/bin/sh", ["-c", SCRIPT, "holdfast-watchdog", id], {
      // Its own mark covers that of an enclosing job, whose end would otherwise kill this watchdog before it can act.
      stdio: Array.from({ length: MARK_DESCRIPTOR + 1 }, (_, descriptor) => {
        if (descriptor === 0) return "pipe";
        return descriptor === MARK_DESCRIPTOR ? (file ?? "ignore") : "ignore";
      }),
      detached: true,
    });
    this.pid = child.pid;
    child.on("error", (error) => warn(`the command will go on if this process is killed: ${error.message}`));
    // A service manager may kill the watchdog together with the command. Nothing is left to guard then.
    this.#input = child.stdin?.on("error", () => {});
  }

  /** Tells what to kill from now on. */
  guard({ target, session }: JobPlace): void {
    this.#input?.write(`${target ?? "none"} ${session ?? "none"}\n`);
  }

  /** Ends the watchdog, which kills nothing. */
  dismiss(): void {
    this.#input?.end("ended\n");
  }
}
