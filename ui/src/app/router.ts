// What the address says: which tab is open, and what beside the cluster. So the browser's own back button works, and a
// page that is loaded again looks as before.
import { effect, signal } from '@preact/signals';
import { isViewer } from '../api/session';
import type { Pick } from '../state/view_state';

const all = ['cluster', 'stacks', 'stock', 'playground'] as const;
export type Tab = (typeof all)[number];
export const tabs: readonly Tab[] = isViewer ? ['cluster'] : all;

interface Place {
  tab: Tab;
  pick: Pick | null;
  /** The stack that is open; '' for a new one. */
  stack: string;
}

function read(hash: string): Place {
  const [first = '', id = ''] = hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  if ((first === 'service' || first === 'node' || first === 'network') && id) return { tab: 'cluster', pick: { kind: first, id }, stack: '' };
  if (first === 'news' || first === 'join') return { tab: 'cluster', pick: { kind: first }, stack: '' };
  return { tab: tabs.find((tab) => tab === first) ?? 'cluster', pick: null, stack: first === 'stacks' ? id : '' };
}

function write({ tab, pick, stack }: Place): string {
  if (tab === 'stacks' && stack) return `#/stacks/${encodeURIComponent(stack)}`;
  if (tab !== 'cluster') return `#/${tab}`;
  if (!pick) return '#/';
  return 'id' in pick ? `#/${pick.kind}/${encodeURIComponent(pick.id)}` : `#/${pick.kind}`;
}

const first = read(location.hash);
export const tab = signal<Tab>(first.tab);
export const pick = signal<Pick | null>(first.pick);
export const stack = signal(first.stack);

addEventListener('popstate', () => {
  const place = read(location.hash);
  tab.value = place.tab;
  pick.value = place.pick;
  stack.value = place.stack;
});

effect(() => {
  const hash = write({ tab: tab.value, pick: pick.value, stack: stack.value });
  if (hash === write(read(location.hash))) return;
  history.pushState(null, '', hash);
});
