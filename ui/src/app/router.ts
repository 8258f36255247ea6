// Keeps the current tab and selection in the URL fragment, so that the back button and reloading work.
import { effect, signal } from '@preact/signals';
import { isViewer } from '../api/session';
import type { SelectedItem } from '../state/view_state';

const allTabs = ['cluster', 'stacks', 'stock', 'playground'] as const;
export type Tab = (typeof allTabs)[number];
export const tabs: readonly Tab[] = isViewer ? ['cluster'] : allTabs;

interface Route {
  tab: Tab;
  selection: SelectedItem | null;
  /** The open stack, or '' for a new one. */
  stack: string;
}

function parseRoute(hash: string): Route {
  const [first = '', id = ''] = hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  if ((first === 'service' || first === 'node' || first === 'network') && id) return { tab: 'cluster', selection: { kind: first, id }, stack: '' };
  if (first === 'news' || first === 'join') return { tab: 'cluster', selection: { kind: first }, stack: '' };
  return { tab: tabs.find((tab) => tab === first) ?? 'cluster', selection: null, stack: first === 'stacks' ? id : '' };
}

function formatRoute({ tab, selection, stack }: Route): string {
  if (tab === 'stacks' && stack) return `#/stacks/${encodeURIComponent(stack)}`;
  if (tab !== 'cluster') return `#/${tab}`;
  if (!selection) return '#/';
  return 'id' in selection ? `#/${selection.kind}/${encodeURIComponent(selection.id)}` : `#/${selection.kind}`;
}

const first = parseRoute(location.hash);
export const tab = signal<Tab>(first.tab);
export const selection = signal<SelectedItem | null>(first.selection);
export const stack = signal(first.stack);

addEventListener('popstate', () => {
  const route = parseRoute(location.hash);
  tab.value = route.tab;
  selection.value = route.selection;
  stack.value = route.stack;
});

effect(() => {
  const hash = formatRoute({ tab: tab.value, selection: selection.value, stack: stack.value });
  if (hash === formatRoute(parseRoute(location.hash))) return;
  history.pushState(null, '', hash);
});
