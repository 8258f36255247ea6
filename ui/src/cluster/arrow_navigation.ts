/** Tab reaches each node; arrows walk its cards and, sideways, the columns. */
export function walk(event: KeyboardEvent): void {
  const from = event.target;
  const column = from instanceof Element ? from.closest<HTMLElement>('.node') : null;
  if (!column || !event.key.startsWith('Arrow')) return;
  const stops = (of: Element) => [...of.querySelectorAll<HTMLElement>('button')];
  const at = stops(column).indexOf(from as HTMLElement);
  const side = { ArrowLeft: column.previousElementSibling, ArrowRight: column.nextElementSibling }[event.key];
  let to: HTMLElement | undefined;
  if (side) to = stops(side)[Math.min(at, stops(side).length - 1)];
  else if (event.key === 'ArrowDown') to = stops(column)[at + 1];
  else if (event.key === 'ArrowUp') to = stops(column)[at - 1];
  if (!to) return;
  event.preventDefault();
  to.focus();
}
