import { changedSections } from '../form/draft';
import type { ViewState } from '../state/view_state';

/** Global keyboard shortcuts: Ctrl+K opens the search, "/" focuses the page's filter, and Escape goes back one step. */
export function installShortcuts(view: ViewState, openSearch: () => void): () => void {
  const onKeyDown = (event: KeyboardEvent) => {
    const target = event.target instanceof HTMLElement ? event.target : null;
    if (target?.closest('.terminal-part, dialog')) return;
    const isTyping = target?.matches('input, textarea, select, [contenteditable]') ?? false;
    if (event.key === 'k' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      openSearch();
    }
    if (event.key === '/' && !isTyping) {
      event.preventDefault();
      const filter = document.querySelector<HTMLInputElement>('[data-key="filter"]');
      if (filter?.checkVisibility()) filter.focus();
      else openSearch();
    }
    const draft = view.action.value?.draft;
    const hasUnsavedChanges = draft !== undefined && changedSections(draft).length > 0; // Escape must not discard edits.
    if (event.key === 'Escape' && !hasUnsavedChanges && (view.action.value || view.selected.value)) view.back();
  };
  addEventListener('keydown', onKeyDown);
  return () => removeEventListener('keydown', onKeyDown);
}
