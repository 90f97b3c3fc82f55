/** True if `name` comes after `other` in the order of their UTF-8 bytes, which is the order of their code points. */
export function isAfter(name: string, other: string): boolean {
  let index = 0;
  while (index < name.length && name.charCodeAt(index) === other.charCodeAt(index)) index += 1;
  return (name.codePointAt(index) ?? -1) > (other.codePointAt(index) ?? -1);
}
