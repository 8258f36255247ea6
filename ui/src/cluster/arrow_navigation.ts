/** Moves the focus between cards with the up and down keys, and between nodes with the left and right keys. */
export function navigateWithArrows(event: KeyboardEvent): void {
  const from = event.target;
  const column = from instanceof Element ? from.closest<HTMLElement>('.node') : null;
  if (!column || !event.key.startsWith('Arrow')) return;
  const buttonsIn = (parent: Element) => [...parent.querySelectorAll<HTMLElement>('button')];
  const index = buttonsIn(column).indexOf(from as HTMLElement);
  const neighbor = { ArrowLeft: column.previousElementSibling, ArrowRight: column.nextElementSibling }[event.key];
  let to: HTMLElement | undefined;
  if (neighbor) to = buttonsIn(neighbor)[Math.min(index, buttonsIn(neighbor).length - 1)];
  else if (event.key === 'ArrowDown') to = buttonsIn(column)[index + 1];
  else if (event.key === 'ArrowUp') to = buttonsIn(column)[index - 1];
  if (!to) return;
  event.preventDefault();
  to.focus();
}
