/*
 * A member in a process of its own, as a user would start it: `holdfast run`.
 */
import { fileURLToPath } from "node:url";
import { type Child, start, Transcript } from "@holdfast/processes";
import { connectToMember } from "holdfast";

/** A running member process. */
export interface MemberProcess {
  readonly name: string;
  readonly child: Child;
  /** Its identity, 16 hexadecimal digits. */
  readonly rid: string;
  /** Where one-shot commands reach it. */
  readonly socket: string;
}

/** The compiled command. */
export const COMMAND: string = fileURLToPath(new URL("./main.js", import.meta.resolve("holdfast")));

/** Starts a member and resolves once it is one. */
export async function startMember(url: string, name: string): Promise<MemberProcess> {
  const words = ["run", url, "--json", "--name", name, "--log-level", "error"];
  const child = start([process.execPath, COMMAND, ...words], { stdio: ["ignore", "pipe", "inherit"] });
  const { rid, socket }: Pick<MemberProcess, "rid" | "socket"> = JSON.parse(
    await new Transcript(child.process.stdout).firstLine(),
  );
  return { name, child, rid, socket };
}

/** The member that serves now, by asking one of them. */
export async function findServer(url: string, members: readonly MemberProcess[]): Promise<MemberProcess> {
  const [any] = members;
  if (any === undefined) throw new Error("there are no members");
  const access = await connectToMember(url, any.socket);
  try {
    const { server } = await access.status();
    const rid = server.toString(16).padStart(16, "0");
    const found = members.find((member) => member.rid === rid);
    if (found === undefined) throw new Error(`the server ${rid} is none of the members`);
    return found;
  } finally {
    await access.close();
  }
}
