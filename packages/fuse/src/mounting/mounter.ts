/*
 * The commands that mount and unmount: mount(8) for root, the set-uid fusermount for other users.
 *
 * fusermount opens the device itself and passes the descriptor over a socket, and Node.js cannot receive that. A few lines of Perl receive it, and attach
 * the device that this process has opened to the same connection (FUSE_DEV_IOC_CLONE). Then Perl exits.
 */
import { readFileSync } from "node:fs";
import { MountError } from "../mount-error.ts";
import { type CommandLine, findProgram } from "./system-programs.ts";

/** What is mounted where. */
export interface MountTarget {
  readonly directory: string;
  readonly name: string;
  readonly source: string;
  readonly allowsOthers: boolean;
}

/** Makes command lines. */
export interface Mounter {
  /** The command expects the open device as descriptor 3. */
  attach(target: MountTarget): CommandLine;
  /** The command frees the directory at once. The mount lives on while programs use it. */
  detach(directory: string): CommandLine;
}

const CAP_SYS_ADMIN = 1n << 21n;

/** Number of the system call, which Perl has no function for. The script's structs are those of 64-bit machines. */
const RECVMSG: Partial<Record<NodeJS.Architecture, number>> = {
  x64: 47,
  arm64: 212,
  riscv64: 212,
  loong64: 212,
};

const RECEIVE_AND_CLONE = String.raw`
  my ($recvmsg, @fusermount) = @ARGV;
  my ($AF_UNIX, $SOCK_STREAM, $F_SETFD, $FUSE_DEV_IOC_CLONE) = (1, 1, 2, 0x8004e500);
  open(my $device, "+<&=", 3) or die "no device: $!\n";
  socketpair(my $ours, my $theirs, $AF_UNIX, $SOCK_STREAM, 0) or die "socketpair: $!\n";
  fcntl($theirs, $F_SETFD, 0) or die "fcntl: $!\n";
  $ENV{_FUSE_COMMFD} = fileno($theirs);
  system(@fusermount) == 0 or exit 1;
  close($theirs);
  my ($byte, $control) = (pack("x"), pack("x24"));
  my $iovec = pack("P Q", $byte, 1);
  my $msghdr = pack("x16 P Q P Q x8", $iovec, 1, $control, 24);
  syscall(0 + $recvmsg, fileno($ours), $msghdr, 0) == 1 or die "fusermount sent no descriptor: $!\n";
  my $received = substr($control, 16, 4);
  ioctl($device, $FUSE_DEV_IOC_CLONE, $received) or die "cannot clone the device: $!\n";
`;

/** The way in which this process can mount. @throws {@link MountError} `ERR_HOLDFAST_FUSE_UNAVAILABLE` */
export function chooseMounter(): Mounter {
  return process.geteuid?.() === 0 ? rootMounter() : userMounter();
}

function rootMounter(): Mounter {
  const capabilities = /^CapEff:\s*(\w+)/m.exec(readFileSync("/proc/self/status", "latin1"))?.[1] ?? "0";
  if ((BigInt(`0x${capabilities}`) & CAP_SYS_ADMIN) === 0n)
    lack('the capability SYS_ADMIN: start the container with "--cap-add SYS_ADMIN"');
  const mount = findProgram("mount") ?? lack("the program mount");
  const umount = findProgram("umount") ?? lack("the program umount");
  const connection = `fd=3,rootmode=40000,user_id=0,group_id=${process.getegid?.()}`;
  return {
    attach: (target) => [
      mount,
      "-i",
      "-t",
      `fuse.${target.name}`,
      "-o",
      `${connection},${optionsOf(target)}`,
      "--",
      target.source,
      target.directory,
    ],
    detach: (directory) => [umount, "-l", "-c", directory],
  };
}

function userMounter(): Mounter {
  const fusermount =
    findProgram("fusermount3") ??
    findProgram("fusermount") ??
    lack("root or fusermount: install the package fuse3");
  const perl = findProgram("perl") ?? lack("root or perl: install the package perl");
  const recvmsg = RECVMSG[process.arch] ?? lack(`root on ${process.arch}`);
  return {
    attach: (target) => {
      const options = `subtype=${target.name},fsname=${target.source},${optionsOf(target)}`;
      return [
        perl,
        "-e",
        RECEIVE_AND_CLONE,
        String(recvmsg),
        fusermount,
        "-o",
        options,
        "--",
        target.directory,
      ];
    },
    detach: (directory) => [fusermount, "-u", "-z", "--", directory],
  };
}

function optionsOf({ allowsOthers }: MountTarget): string {
  return `ro,nosuid,nodev,default_permissions${allowsOthers ? ",allow_other" : ""}`;
}

function lack(what: string): never {
  throw new MountError("ERR_HOLDFAST_FUSE_UNAVAILABLE", `mounting needs ${what}`);
}
