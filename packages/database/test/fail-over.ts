import { type Launch, Program } from "@holdfast/workplace";
import { expect } from "vitest";

const SERVER = `
  const db = await open(folder);
  await db.put("ada", 1815);
  await db.lock("report");
  console.log("serving");
  setInterval(() => {}, 1000);`;

const SURVIVOR = `
  const db = await open(folder);
  await db.put("alan", 1912);
  console.log(String(await db.get("ada")));
  await (await db.lock("report")).release();
  await db.put("grace", 1906);
  console.log(JSON.stringify([await db.get("ada"), await db.get("alan"), await db.get("grace")]));`;

/** Starts two processes on a new folder, kills the server, and checks that the other one goes on. That one then runs `afterwards`. */
export async function failOver(folder: string, launch: Launch, afterwards: string = ""): Promise<Program> {
  const server = new Program(folder, SERVER, launch);
  expect(await server.line()).toBe("serving");
  const survivor = new Program(folder, SURVIVOR + afterwards, launch);
  expect(await survivor.line()).toBe("1815");
  server.child.kill("SIGKILL");
  expect(await survivor.line()).toBe("[1815,1912,1906]");
  return survivor;
}
