// Keeps the current page in the URL fragment, so that links, the back button and reloading work.
import { batch, effect, signal } from '@preact/signals';
import { hrefOf } from '../state/addresses';
import type { SelectedItem } from '../state/view_state';

/** The pages that have replaced those of earlier releases. */
const renamed = new Map([['stacks', 'projects'], ['stock', 'storage'], ['cluster', 'nodes']]);

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

function parsePath(hash: string): string[] {
  const [first = '', ...rest] = hash.replace(/^#\/?/, '').split('/').filter(Boolean).map(decode);
  if (first === 'stacks' && !rest.length) return ['new'];
  return [renamed.get(first) ?? (first || 'projects'), ...rest];
}

/** An item in the side panel of the Nodes page has an address of its own. */
function selectionOf([kind, id]: readonly string[]): SelectedItem | null {
  if ((kind === 'service' || kind === 'node' || kind === 'network') && id) return { kind, id };
  return kind === 'news' || kind === 'join' ? { kind } : null;
}

const hrefOfSelection = (item: SelectedItem | null): string => (item ? hrefOf(item.kind, 'id' in item ? item.id : '') : hrefOf('nodes'));

/** The segments of the current address. */
export const path = signal<readonly string[]>(parsePath(location.hash));
export const selection = signal(selectionOf(path.peek()));

function readLocation(): void {
  batch(() => {
    path.value = parsePath(location.hash);
    selection.value = selectionOf(path.value);
  });
}

export function navigate(href: string, how: 'push' | 'replace' = 'push'): void {
  history[`${how}State`](null, '', href);
  readLocation();
}

addEventListener('popstate', readLocation);

effect(() => {
  const href = hrefOfSelection(selection.value);
  if (href !== hrefOfSelection(selectionOf(path.peek()))) navigate(href);
});
