import { COPY_MARK } from "@holdfast/environment/internal";
import { formatFilled, type Member } from "@holdfast/member/internal";
import { formatVolume } from "@holdfast/volume";
import { makerPorts } from "@holdfast/volume-node";

/** Formats a new target. With a mark for `main`, it never passes for an empty database, whenever its first run is killed. */
export function targetFormatter(
  mainMark: string | undefined,
  signal: AbortSignal | undefined,
): typeof formatVolume {
  if (mainMark === undefined) return formatVolume;
  const fill = async (member: Member): Promise<void> => {
    const main = await member.dataset(undefined, { signal });
    await main.setProperties({ placeholder: true, user: { [COPY_MARK]: mainMark } }, { signal });
  };
  return (device, format) => formatFilled(format, makerPorts(device), { fill, signal });
}
