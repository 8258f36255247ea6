// Derives the cards of one slot from its tasks and the time. A slot has cards for its current tasks, for a recent
// failure, and for a task that was recently rescheduled.
import { type NodeRow, type Shape, type TaskRow, isContainer } from './rows';
import { type Verdict, isUnknown, needsAttention, shapeOfState } from './verdict';

export interface Card {
  task: TaskRow;
  shape: Shape;
  /** For a rescheduled task: its new node, its previous node, and the ID of the task that it replaced. */
  to?: string;
  from?: string;
  left?: string;
  /** The number of recent failures in the slot, and whether a later task is running. */
  failures?: number;
  recovered?: boolean;
  /** The time at which the card expires without any change from the daemon. */
  until?: number;
  /** Set if the daemon's verdict on a container has decided the shape. */
  verdict?: Verdict;
}

/** How long a failed or rescheduled task stays visible. */
export const retentionSeconds = 300;
/**
 * A task is briefly unassigned during scheduling or while its predecessor stops. It is shown as pending only after
 * these delays.
 */
const schedulingGraceSeconds = 2;
const stopGraceSeconds = 12;

const preparing = ['assigned', 'accepted', 'preparing'];
const ended = ['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned'];

export const hasEnded = (task: TaskRow): boolean => ended.includes(task.state);
export const hasFailed = (task: TaskRow): boolean => task.state === 'failed' || task.state === 'rejected';
const isDesired = (task: TaskRow): boolean => task.wanted !== 'shutdown' && task.wanted !== 'remove';

export const isResponding = (node: NodeRow | undefined): boolean => node?.state !== 'down' && node?.state !== 'disconnected';

function shapeOfLive(task: TaskRow, node: NodeRow | undefined): Shape {
  if (!task.node) return 'wait';
  if (!isResponding(node)) return 'lost';
  if (preparing.includes(task.state)) return 'prep';
  if (task.state !== 'running' || task.health === 'starting') return 'start';
  return task.health === 'unhealthy' ? 'fail' : 'run';
}

/** Returns the time from which an unassigned task is shown as pending. */
function visibleAt(task: TaskRow): number {
  const created = task.created ?? 0;
  if (task.why?.code === 'pause') return Infinity; // The slot already shows the preceding failure.
  if (task.why?.code === 'task-before') return created + stopGraceSeconds;
  return task.why ? 0 : created + schedulingGraceSeconds;
}

function liveCard(task: TaskRow, node: NodeRow | undefined, now: number): Card | null {
  const shape = shapeOfLive(task, node);
  return shape !== 'wait' || now >= visibleAt(task) ? { task, shape } : null;
}

/** `tasks` are all tasks of the slot, newest first. */
export function cardsOf(tasks: readonly TaskRow[], nodeOf: (id: string) => NodeRow | undefined, now: number): Card[] {
  const out: Card[] = [];
  const failures = tasks.filter((t) => hasFailed(t) && now - (t.since ?? 0) < retentionSeconds).length;
  let failureShown = false;
  tasks.forEach((task, i) => {
    const next = tasks[i - 1];
    if (!hasEnded(task) && isDesired(task)) {
      const card = liveCard(task, task.node ? nodeOf(task.node) : undefined, now);
      if (card) out.push(card);
      return;
    }
    if (hasFailed(task)) {
      const until = (task.since ?? 0) + retentionSeconds;
      // A start-first update that is rolled back leaves the older task running.
      const recovered = (next ? tasks.slice(0, i) : tasks).some((other) => other.state === 'running' && isDesired(other));
      const expires = next !== undefined || recovered;
      if (failureShown || (expires && now >= until)) return;
      failureShown = true;
      out.push({ task, shape: 'fail', failures: Math.max(failures, 1), recovered, ...(expires && { until }) });
      return;
    }
    if (!next && isContainer(task)) {
      out.push({ task, shape: 'done' }); // A stopped container stays until it is removed.
      return;
    }
    if (!next) {
      const until = (task.since ?? 0) + retentionSeconds;
      if (task.state === 'complete' && now < until) out.push({ task, shape: 'done', until });
      return;
    }
    const until = (next.created ?? 0) + retentionSeconds;
    const hasMoved = next.node && task.node && next.node !== task.node && next.image === task.image;
    if (hasMoved && i === 1 && now < until) out.push({ task, shape: 'gone', to: next.node ?? '', until });
  });
  const gone = out.find((card) => card.shape === 'gone');
  const successor = gone && out.find((card) => card.task === tasks[0]);
  if (gone && successor && successor !== gone) {
    successor.from = gone.task.node ?? '';
    successor.left = gone.task.id;
  }
  return out;
}

/** Returns the future time at which the slot's unassigned task gets a card, if any. */
export function nextVisibleAt(tasks: readonly TaskRow[], now: number): number | undefined {
  const [task] = tasks;
  if (!task || task.node || hasEnded(task) || !isDesired(task)) return undefined;
  const time = visibleAt(task);
  return now < time && time < Infinity ? time : undefined;
}

/** A container in a crash loop is running or starting most of the time, so only the verdict shows that it fails. */
export function withVerdict(card: Card, verdict: Verdict | undefined): Card {
  if (!verdict || card.shape === 'done' || !(needsAttention(verdict.State) || isUnknown(verdict.State))) return card;
  return { task: card.task, shape: shapeOfState(verdict.State), verdict };
}
