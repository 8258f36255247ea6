import { changedSections } from '../form/draft';
import type { ViewState } from '../state/view_state';

/** Global keyboard shortcuts: "/" focuses the filter, and Escape goes back one step. */
export function installShortcuts(view: ViewState): () => void {
  const onKeyDown = (event: KeyboardEvent) => {
    const target = event.target instanceof HTMLElement ? event.target : null;
    if (target?.closest('.terminal-part')) return;
    const isTyping = target?.matches('input, textarea, select') ?? false;
    if (event.key === '/' && !isTyping) {
      event.preventDefault();
      document.querySelector<HTMLInputElement>('[data-key="filter"]')?.focus();
    }
    const draft = view.action.value?.draft;
    const hasUnsavedChanges = draft !== undefined && changedSections(draft).length > 0; // Escape must not discard edits.
    if (event.key === 'Escape' && !hasUnsavedChanges && (view.action.value || view.selected.value)) view.back();
  };
  addEventListener('keydown', onKeyDown);
  return () => removeEventListener('keydown', onKeyDown);
}
