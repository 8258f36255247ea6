import { changedParts } from '../form/draft';
import type { Desk } from '../state/view_state';

/** "/" filters, Escape goes back one step. */
export function keys(desk: Desk): () => void {
  const press = (event: KeyboardEvent) => {
    const target = event.target instanceof HTMLElement ? event.target : null;
    if (target?.closest('.terminal-part')) return;
    const isTyping = target?.matches('input, textarea, select') ?? false;
    if (event.key === '/' && !isTyping) {
      event.preventDefault();
      document.querySelector<HTMLInputElement>('[data-key="filter"]')?.focus();
    }
    const draft = desk.question.value?.draft;
    const isWork = draft !== undefined && changedParts(draft).length > 0; // a slip of the finger does not throw it away
    if (event.key === 'Escape' && !isWork && (desk.question.value || desk.picked.value)) desk.back();
  };
  addEventListener('keydown', press);
  return () => removeEventListener('keydown', press);
}
