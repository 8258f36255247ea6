// The user's view of a cluster: the selected item, the filter, the dock and the action that awaits confirmation.
import { type Signal, computed, signal } from '@preact/signals';
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { type Action, affectedTasks } from '../actions/action';
import type { Card } from './cards';
import type { Cluster } from './cluster';
import { type TaskRow, usesNetwork } from './rows';

export type SelectedItem = { kind: 'service' | 'node' | 'network'; id: string } | { kind: 'news' | 'join' };

/** The content of the dock, which replaces the recent events below the nodes. */
export type Dock = { kind: 'log'; service: string; search?: string } | { kind: 'terminal'; task: string };

export class ViewState {
  readonly selected: Signal<SelectedItem | null>;
  readonly filter = signal('');
  readonly action = signal<Action | null>(null);
  readonly dock = signal<Dock | null>(null);
  /** If null, the layout depends on the number of nodes. */
  readonly layout = signal<'cards' | 'cells' | null>(null);
  /** The tasks that the pending action affects, which the cluster view highlights. */
  readonly affected = computed<ReadonlyMap<string, TaskRow>>(() => {
    const action = this.action.value;
    return new Map(action ? affectedTasks(this.cluster, action).map((task) => [task.id, task]) : []);
  });
  private opener: string | null = null;

  constructor(
    readonly cluster: Cluster,
    selected = signal<SelectedItem | null>(null),
  ) {
    this.selected = selected;
  }

  open(selection: SelectedItem, event?: Event): void {
    const from = event?.currentTarget;
    if (!this.selected.value && from) this.opener = from instanceof HTMLElement ? (from.dataset['key'] ?? null) : null;
    this.action.value = null;
    this.selected.value = selection;
  }

  /** Forgets what belongs to the page that the user has left. */
  reset(): void {
    this.filter.value = '';
    this.action.value = null;
    this.dock.value = null;
  }

  /** Closes the dialog, or else the selected item, and returns the focus to the element that opened it. */
  back(): void {
    const { action, selected } = this;
    const key = action.value ? `do-${action.value.kind}` : this.opener;
    if (action.value) action.value = null;
    else selected.value = null;
    if (key) requestAnimationFrame(() => document.querySelector<HTMLElement>(`[data-key="${CSS.escape(key)}"]`)?.focus());
  }

  /** Whether a card matches the filter and the selection. Other cards are dimmed. */
  isHighlighted(card: Card): boolean {
    const selection = this.selected.value;
    if (selection?.kind === 'service' && selection.id !== card.task.service) return false;
    const network = selection?.kind === 'network' && this.cluster.networks.value.find((item) => item.id === selection.id);
    const service = network && this.cluster.service(card.task.service);
    if (network && !(service && usesNetwork(service, network))) return false;
    const filter = this.filter.value.toLowerCase();
    if (!filter) return true;
    const { task } = card;
    return [this.cluster.taskName(task), task.image ?? '', this.cluster.nodeName(task.node)].some((text) => text.toLowerCase().includes(filter));
  }

  /** Whether a filter or selection is dimming any cards. */
  readonly isFiltered = computed(() => ['service', 'network'].includes(this.selected.value?.kind ?? '') || this.filter.value !== '');
}

export const ViewStateContext = createContext<ViewState | null>(null);

export function useViewState(): ViewState {
  const view = useContext(ViewStateContext);
  if (!view) throw new Error('useViewState requires a ViewStateContext provider');
  return view;
}
