/*
 * A process that kills a command tree when this process is killed. It is a shell, which needs little memory and is quick to act. It finds the
 * processes that command-tree.ts finds, by the quickest ways first.
 *
 * It is the guard of this process (K7): a server keeps the lock until the watchdog exits, or the lease ends. So it exits only when the
 * processes have ended, which may be long after SIGKILL if one of them is writing.
 */
import type { Writable } from "node:stream";
import { GUARD_WORD_PREFIX, guardWordOf, nodeProcesses } from "@holdfast/platform-node/internal";
import { type CommandTreeMarks, MARK_DESCRIPTOR, MARK_VARIABLE } from "./marks.ts";
import { spawnMarked } from "./spawn-marked.ts";

/** The processes that the watchdog kills. */
export interface KillTarget {
  /** The argument of `kill` for its group or its first process. Undefined once that has ended, because its id may be reused. */
  readonly target: number | undefined;
  /** Undefined if `/proc` cannot be used; `"any"` until the command's session is known. */
  readonly session: number | "any" | undefined;
}

/** Rounds that follow each other quickly. Later ones are a second apart. */
const QUICK_ROUNDS = 40;

/** The longest lease is over by then. */
const ROUNDS_MAX = QUICK_ROUNDS + 600;

/**
 * Each input line replaces the target and session. The rounds repeat, since a process may fork before it is killed. The command tree of a nested
 * `holdfast lock` has a watchdog of its own, which is awaited if that `holdfast` has ended.
 */
const SCRIPT = `
trap '' HUP INT QUIT TERM
target=none session=none
while read -r first second; do
  [ "$first" = ended ] && exit
  target=$first session=$second
done
[ "$target" = none ] || kill -s KILL -- "$target"
[ "$session" = none ] && exit
mark=$1 killed=" " round=0
case $target in [0-9]*) killed=" $target " ;; esac
lives() {
  read -r stat < "/proc/$1/stat" || return
  set -- \${stat##*) }
  its_group=$3 its_session=$4
  case $1 in [ZX]) [ "\${18}" -gt 1 ] ;; esac
}
hit() {
  case " $$$killed" in *" $1 "*) return ;; esac
  kill -s KILL "$1"
  killed="$killed$1 " found=yes
}
while [ $((round += 1)) -le ${ROUNDS_MAX} ]; do
  found=no
  for path in /proc/[0-9]*; do
    pid=\${path#/proc/}
    [ "$path/fd/${MARK_DESCRIPTOR}" -ef /proc/$$/fd/${MARK_DESCRIPTOR} ] && hit "$pid"
    lives "$pid" && [ "-$its_group" = "$target" ] && hit "$pid"
  done
  left=" "
  for pid in $killed; do
    lives "$pid" && left="$left$pid " found=yes
  done
  killed=$left
  for path in $(grep -lsF "${MARK_VARIABLE}=$mark" /proc/[0-9]*/environ); do
    path=\${path%/environ}
    pid=\${path#/proc/}
    lives "$pid" || continue
    [ "$its_session" = "$session" ] && hit "$pid"
    owner=$(tr '\\0' '\\n' < "$path/cmdline" | sed -n 's/^${GUARD_WORD_PREFIX}\\([0-9]*\\).*/\\1/p')
    [ "$session" = any ] && [ -z "$owner" ] && hit "$pid"
    [ -n "$owner" ] && ! lives "$owner" && found=yes
  done
  [ $found = no ] && exit
  [ $round -le ${QUICK_ROUNDS} ] && sleep 0.02 || sleep 1
done`;

/** The watchdog of one command tree. */
export class CommandTreeWatchdog {
  readonly pid: number | undefined;
  readonly #input: Writable | undefined;

  constructor({ id, file }: CommandTreeMarks, warn: (message: string) => void) {
    const word = guardWordOf({ ...nodeProcesses.own, pid: process.pid });
    const child = spawnMarked("/bin/sh", ["-c", SCRIPT, "holdfast-watchdog", id, word], {
      // Its own mark covers that of an enclosing command tree, whose end would otherwise kill this watchdog before it can act.
      stdio: Array.from({ length: MARK_DESCRIPTOR + 1 }, (_, descriptor) => {
        if (descriptor === 0) return "pipe";
        return descriptor === MARK_DESCRIPTOR ? (file ?? "ignore") : "ignore";
      }),
      detached: true,
    });
    this.pid = child.pid;
    child.on("error", (error) =>
      warn(`the command will keep running if this process is killed: ${error.message}`),
    );
    // A service manager may kill the watchdog together with the command. Nothing is left to guard then.
    this.#input = child.stdin?.on("error", () => {});
  }

  /** Sets the processes to kill from now on. */
  guard({ target, session }: KillTarget): void {
    this.#input?.write(`${target ?? "none"} ${session ?? "none"}\n`);
  }

  /** Ends the watchdog without killing anything. */
  dismiss(): void {
    this.#input?.end("ended\n");
  }
}
