/* The entry `@holdfast/volume/release`. It imports nothing, so a command can show its version without loading the engine. */

/** The version of `holdfast`. It appears on volumes, in greetings and in `holdfast --version`. `npm run version-packages` writes it. */
export const RELEASE = "0.7.0";

/** Names an incompatible build in a message. Builds between two releases have the same version. */
export function otherBuild(release: string): string {
  return `${release === RELEASE ? "another build of " : ""}Holdfast ${release}`;
}
