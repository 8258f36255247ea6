// What has happened, as far as the rows tell: each change of a row may be one or more happenings. Alike ones that follow
// each other closely count as one ("97 tasks started").
import { type Card, hasFailed, shownFor } from './cards';
import type { NodeRow, ServiceRow, TaskRow } from './rows';

export type Kind =
  | 'node-lost' | 'node-back' | 'drained' | 'active'
  | 'failed' | 'moved' | 'started'
  | 'created' | 'removed' | 'scaled' | 'updating' | 'updated' | 'returned' | 'halted' | 'changed';

export interface Happening {
  kind: Kind;
  time: number;
  /** How many tasks, and the last of them. */
  count: number;
  node?: string;
  service?: string;
  task?: TaskRow;
  to?: string;
  /** Replicas or images before and after. */
  before?: string;
  after?: string;
}

const mostKept = 200;
const togetherSeconds = 10;
const countable: readonly Kind[] = ['failed', 'moved', 'started'];

export const tagOf = (image = ''): string => {
  const name = image.slice(image.lastIndexOf('/') + 1);
  const [first = '', tag] = name.split(/[:@]/);
  return tag ? tag.slice(0, 24) : first && 'latest';
};

/** What no row tells afterwards: it is known only to a page that was open when it happened. */
export const isOnlyWitnessed = ({ kind }: Happening): boolean => ['node-back', 'drained', 'active', 'scaled'].includes(kind);

/** Adds to a list that is sorted, the latest first. */
export function withAdded(list: readonly Happening[], added: readonly Happening[]): Happening[] {
  const out = [...list];
  for (const one of added) {
    const isAlike = (other: Happening) =>
      other.kind === one.kind && other.service === one.service && (one.kind === 'started' || other.node === one.node)
      && Math.abs(other.time - one.time) < togetherSeconds;
    const alike = out.findIndex(isAlike);
    const near = out[alike];
    if (near && !countable.includes(one.kind)) continue;
    if (near?.task && near.task.id === one.task?.id) continue;
    if (near) out.splice(alike, 1);
    const latest = near && near.time > one.time ? near : one;
    const place = out.findIndex((other) => other.time <= latest.time);
    const at = place < 0 ? out.length : place;
    if (at < mostKept) out.splice(at, 0, { ...latest, count: one.count + (near?.count ?? 0) });
  }
  return out.slice(0, mostKept);
}

export function ofNode(now: number, node: NodeRow, before: NodeRow | undefined): Happening[] {
  const about = (kind: Kind): Happening[] => [{ kind, time: node.since ?? now, count: 1, node: node.id }];
  if (node.state === 'down' && before?.state !== 'down') return about('node-lost');
  if (node.state === 'ready' && before?.state === 'down') return about('node-back');
  if (!before || node.availability === before.availability) return [];
  return about(node.availability === 'drain' ? 'drained' : 'active');
}

function ofUpdate(service: ServiceRow, before: ServiceRow | undefined): Happening[] {
  const update = service.update;
  if (!update?.started) return [];
  const out: Happening[] = [];
  const versions = { before: tagOf(update.image_before), after: tagOf(service.image) };
  const about = (kind: Kind, time: number) => out.push({ kind, time, count: 1, service: service.id, ...versions });
  if (before?.update?.started !== update.started && !update.state?.startsWith('rollback')) about('updating', update.started);
  if (before?.update?.state === update.state) return out;
  const ended = update.completed ?? service.updated ?? update.started;
  if (update.state === 'completed') about('updated', ended);
  if (update.state === 'rollback_completed') about('returned', ended);
  if (update.state?.endsWith('paused')) about('halted', ended);
  return out;
}

export function ofService(now: number, service: ServiceRow, before: ServiceRow | undefined): Happening[] {
  const about = { count: 1, service: service.id };
  if (!before) return [{ kind: 'created', time: service.created ?? now, ...about }, ...ofUpdate(service, before)];
  const out = ofUpdate(service, before);
  const isCounted = service.mode === 'replicated' && service.wanted !== before.wanted;
  if (isCounted) {
    out.push({ kind: 'scaled', time: now, ...about, before: String(before.wanted ?? 0), after: String(service.wanted ?? 0) });
  }
  return out;
}

export function ofTask(task: TaskRow, before: TaskRow | undefined): Happening[] {
  if (!hasFailed(task) || task.state === before?.state) return [];
  return [{ kind: 'failed', time: task.since ?? 0, count: 1, service: task.service, node: task.node ?? '', task }];
}

/** A task that runs because another one moved or failed is no news beside that. */
export function ofCard(card: Card): Happening[] {
  const { task, shape } = card;
  const about = { count: 1, service: task.service, node: task.node ?? '', task };
  if (shape === 'run' && !card.from) return [{ kind: 'started', time: task.since ?? 0, ...about }];
  if (shape !== 'gone' || !card.until) return [];
  return [{ kind: 'moved', time: card.until - shownFor, to: card.to ?? '', ...about }];
}
