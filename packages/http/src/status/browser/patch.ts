/* Runs in the browser. The page gets the text of this function, so it must use nothing else of its module. */

/** Makes `shown` equal to `fresh`. Nodes stay wherever they can, and with them the focus, a selection and the place of a screen reader. */
export function patch(shown: ChildNode, fresh: ChildNode): void {
  if (shown.isEqualNode(fresh)) return;
  if (shown.nodeName !== fresh.nodeName) return shown.replaceWith(fresh);
  if (!(shown instanceof Element && fresh instanceof Element)) {
    shown.nodeValue = fresh.nodeValue;
    return;
  }
  // The reader opens and closes lists.
  for (const name of shown.getAttributeNames())
    if (name !== "open" && !fresh.hasAttribute(name)) shown.removeAttribute(name);
  for (const { name, value } of fresh.attributes)
    if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  const [present, wanted] = [[...shown.childNodes], [...fresh.childNodes]];
  for (const [index, child] of present.entries()) {
    const model = wanted[index];
    if (model === undefined) child.remove();
    else patch(child, model);
  }
  shown.append(...wanted.slice(present.length));
}
