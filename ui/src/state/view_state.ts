// What somebody looks at in one cluster: the service or node that is open beside it, the filter, the question before an
// action. The playground's cluster has a desk of its own.
import { type Signal, computed, signal } from '@preact/signals';
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { type Question, touchedBy } from '../actions/action';
import type { Card } from './cards';
import type { Cluster } from './cluster';
import { type TaskRow, isOn } from './rows';

export type Pick = { kind: 'service' | 'node' | 'network'; id: string } | { kind: 'news' | 'join' };

/** What stands under the nodes instead of the latest happenings: a log or a terminal needs their width. */
export type Dock = { kind: 'log'; service: string; search?: string } | { kind: 'terminal'; task: string };

export class Desk {
  readonly picked: Signal<Pick | null>;
  readonly filter = signal('');
  readonly question = signal<Question | null>(null);
  readonly dock = signal<Dock | null>(null);
  /** null: by the number of nodes. */
  readonly form = signal<'cards' | 'cells' | null>(null);
  /** Tasks that the question is about. They are marked in the cluster while one decides. */
  readonly touched = computed<ReadonlyMap<string, TaskRow>>(() => {
    const question = this.question.value;
    return new Map(question ? touchedBy(this.cluster, question).map((task) => [task.id, task]) : []);
  });
  private opener: string | null = null;

  constructor(
    readonly cluster: Cluster,
    picked = signal<Pick | null>(null),
  ) {
    this.picked = picked;
  }

  open(pick: Pick, event?: Event): void {
    const from = event?.currentTarget;
    if (!this.picked.value && from) this.opener = from instanceof HTMLElement ? (from.dataset['key'] ?? null) : null;
    this.question.value = null;
    this.picked.value = pick;
  }

  /** One step back: from the question, or from what is open. The focus returns to where it came from. */
  back(): void {
    const { question, picked } = this;
    const key = question.value ? `do-${question.value.kind}` : this.opener;
    if (question.value) question.value = null;
    else picked.value = null;
    if (key) requestAnimationFrame(() => document.querySelector<HTMLElement>(`[data-key="${CSS.escape(key)}"]`)?.focus());
  }

  /** Whether the filter and what is open let a card keep its colour. */
  isLit(card: Card): boolean {
    const pick = this.picked.value;
    if (pick?.kind === 'service' && pick.id !== card.task.service) return false;
    const network = pick?.kind === 'network' && this.cluster.networks.value.find((one) => one.id === pick.id);
    const service = network && this.cluster.service(card.task.service);
    if (network && !(service && isOn(service, network))) return false;
    const wanted = this.filter.value.toLowerCase();
    if (!wanted) return true;
    const { task } = card;
    return [this.cluster.taskName(task), task.image ?? '', this.cluster.nodeName(task.node)].some((text) => text.toLowerCase().includes(wanted));
  }

  /** Whether there is anything to tell lit cards from others. */
  readonly isFiltered = computed(() => ['service', 'network'].includes(this.picked.value?.kind ?? '') || this.filter.value !== '');
}

export const DeskContext = createContext<Desk | null>(null);

export function useDesk(): Desk {
  const desk = useContext(DeskContext);
  if (!desk) throw new Error('no desk above this view');
  return desk;
}
