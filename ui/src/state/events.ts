// Derives events from changes to rows. Similar events that are close in time are merged, as in "97 tasks started".
import { type Card, hasFailed, retentionSeconds } from './cards';
import type { NodeRow, ServiceRow, TaskRow } from './rows';

export type EventKind =
  | 'node-lost' | 'node-back' | 'drained' | 'active'
  | 'failed' | 'moved' | 'started'
  | 'created' | 'removed' | 'scaled' | 'updating' | 'updated' | 'returned' | 'paused' | 'changed';

export interface ClusterEvent {
  kind: EventKind;
  time: number;
  /** The number of merged events. `task` belongs to the latest one. */
  count: number;
  node?: string;
  service?: string;
  task?: TaskRow;
  to?: string;
  /** The replica count or image before and after the change. */
  before?: string;
  after?: string;
}

const maxKept = 200;
const mergeWindowSeconds = 10;
const countable: readonly EventKind[] = ['failed', 'moved', 'started'];

export const tagOf = (image = ''): string => {
  const name = image.slice(image.lastIndexOf('/') + 1);
  const [first = '', tag] = name.split(/[:@]/);
  return tag ? tag.slice(0, 24) : first && 'latest';
};

/** Returns "web:1" for "registry:5000/shop/web:1". A bare tag could be mistaken for a revision. */
export const shortImage = (image = ''): string => image && `${image.slice(image.lastIndexOf('/') + 1).replace(/[:@].*/, '')}:${tagOf(image)}`;

/** Whether the event cannot be reconstructed from a snapshot, and must therefore survive a reconnection. */
export const isTransient = ({ kind }: ClusterEvent): boolean => ['node-back', 'drained', 'active', 'scaled'].includes(kind);

/** Merges events into a list that is sorted newest first. */
export function mergeEvents(list: readonly ClusterEvent[], added: readonly ClusterEvent[]): ClusterEvent[] {
  const out = [...list];
  for (const event of added) {
    const isSimilar = (other: ClusterEvent) =>
      other.kind === event.kind && other.service === event.service && (event.kind === 'started' || other.node === event.node)
      && Math.abs(other.time - event.time) < mergeWindowSeconds;
    const similarIndex = out.findIndex(isSimilar);
    const similar = out[similarIndex];
    if (similar && !countable.includes(event.kind)) continue;
    if (similar?.task && similar.task.id === event.task?.id) continue;
    if (similar) out.splice(similarIndex, 1);
    const latest = similar && similar.time > event.time ? similar : event;
    const position = out.findIndex((other) => other.time <= latest.time);
    const index = position < 0 ? out.length : position;
    if (index < maxKept) out.splice(index, 0, { ...latest, count: event.count + (similar?.count ?? 0) });
  }
  return out.slice(0, maxKept);
}

export function nodeEvents(now: number, node: NodeRow, before: NodeRow | undefined): ClusterEvent[] {
  const event = (kind: EventKind): ClusterEvent[] => [{ kind, time: node.since ?? now, count: 1, node: node.id }];
  if (node.state === 'down' && before?.state !== 'down') return event('node-lost');
  if (node.state === 'ready' && before?.state === 'down') return event('node-back');
  if (!before || node.availability === before.availability) return [];
  return event(node.availability === 'drain' ? 'drained' : 'active');
}

function updateEvents(service: ServiceRow, before: ServiceRow | undefined): ClusterEvent[] {
  const update = service.update;
  if (!update?.started) return [];
  const out: ClusterEvent[] = [];
  const versions = { before: shortImage(update.image_before), after: shortImage(service.image) };
  const add = (kind: EventKind, time: number) => out.push({ kind, time, count: 1, service: service.id, ...versions });
  if (before?.update?.started !== update.started && !update.state?.startsWith('rollback')) add('updating', update.started);
  if (before?.update?.state === update.state) return out;
  const ended = update.completed ?? service.updated ?? update.started;
  if (update.state === 'completed') add('updated', ended);
  if (update.state === 'rollback_completed') add('returned', ended);
  if (update.state?.endsWith('paused')) add('paused', ended);
  return out;
}

export function serviceEvents(now: number, service: ServiceRow, before: ServiceRow | undefined): ClusterEvent[] {
  const common = { count: 1, service: service.id };
  if (!before) return [{ kind: 'created', time: service.created ?? now, ...common }, ...updateEvents(service, before)];
  const out = updateEvents(service, before);
  const isScaled = service.mode === 'replicated' && service.wanted !== before.wanted;
  if (isScaled) {
    out.push({ kind: 'scaled', time: now, ...common, before: String(before.wanted ?? 0), after: String(service.wanted ?? 0) });
  }
  return out;
}

export function taskEvents(task: TaskRow, before: TaskRow | undefined): ClusterEvent[] {
  if (!hasFailed(task) || task.state === before?.state) return [];
  return [{ kind: 'failed', time: task.since ?? 0, count: 1, service: task.service, node: task.node ?? '', task }];
}

/** The start of a rescheduled task is not reported, because the move already is. */
export function cardEvents(card: Card): ClusterEvent[] {
  const { task, shape } = card;
  const common = { count: 1, service: task.service, node: task.node ?? '', task };
  if (shape === 'run' && !card.from && task.since) return [{ kind: 'started', time: task.since, ...common }];
  if (shape !== 'gone' || !card.until) return [];
  return [{ kind: 'moved', time: card.until - retentionSeconds, to: card.to ?? '', ...common }];
}
