/* Derives what the volume records of its senders from their offers. */
import { BACKUP_PLACES_MAX, type BackupHome, type BackupOffer } from "@holdfast/volume/internal";

/** True for the offer of a program, and false for that of a command. */
export function isOfProgram({ wholeAddress, isSubstitute }: BackupOffer): boolean {
  return wholeAddress !== undefined || isSubstitute === true;
}

/**
 * The home after these offers. All present senders are members of one volume, so their places belong together. If none of them is
 * recorded, the volume may be a copy: a program then makes it forget the former places, and a command binds no address to its own.
 */
export function homeAfter(
  home: BackupHome | undefined,
  offers: readonly BackupOffer[],
): BackupHome | undefined {
  const present = offers.flatMap(({ place }) => place ?? []);
  const former = home?.places.some((place) => present.includes(place)) === true ? home.places : [];
  const isStranger = former.length === 0 && home?.address !== undefined && !offers.some(isOfProgram);
  if (present.length === 0 || isStranger) return home;
  const asked = offers.filter(({ wholeAddress }) => wholeAddress !== undefined);
  const chosen = asked.find(({ wholeAddress }) => wholeAddress === home?.address) ?? asked[0];
  return {
    address: chosen?.wholeAddress ?? home?.address,
    everyMs: chosen?.everyMs ?? home?.everyMs ?? 0,
    places: [...new Set([...former, ...present])].slice(-BACKUP_PLACES_MAX),
  };
}
