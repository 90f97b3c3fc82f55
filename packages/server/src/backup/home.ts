/* Derives what the volume records of its senders from their offers. */
import { BACKUP_PLACES_MAX, type BackupHome, type BackupOffer } from "@holdfast/volume/internal";

/**
 * The home after these offers. All present senders are members of one volume, so their places belong together. If none of them is
 * recorded, the volume may be a copy, and the former places are forgotten.
 */
export function homeAfter(
  home: BackupHome | undefined,
  offers: readonly BackupOffer[],
): BackupHome | undefined {
  const present = offers.flatMap(({ place }) => place ?? []);
  if (present.length === 0) return home;
  const former = home?.places.some((place) => present.includes(place)) === true ? home.places : [];
  const asked = offers.filter(({ wholeAddress }) => wholeAddress !== undefined);
  // A command on a copy turns nothing on, and must not bind the original's address to this place.
  const inherited = former.length > 0 || offers.some(({ isHeir }) => isHeir === true) ? home : undefined;
  const chosen = asked.find(({ wholeAddress }) => wholeAddress === home?.address) ?? asked[0];
  return {
    address: chosen?.wholeAddress ?? inherited?.address,
    everyMs: chosen?.everyMs ?? inherited?.everyMs ?? 0,
    places: [...new Set([...former, ...present])].slice(-BACKUP_PLACES_MAX),
  };
}
