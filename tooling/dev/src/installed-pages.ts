import { deadLinks } from "./page-links.ts";

/** @throws Error if a page of an installed package links to a file or a heading that the package lacks. */
export function checkInstalledPages(folder: string): void {
  const dead = deadLinks(folder);
  if (dead.length > 0) throw new Error(`${folder} has dead links:\n${dead.join("\n")}`);
}
