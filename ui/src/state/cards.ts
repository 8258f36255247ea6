// What the page shows of one slot: a card for the task that serves or will serve, one for a task that has just failed,
// one for a task that has just moved away. A function of the rows and the time.
import { type NodeRow, type TaskRow, isContainer } from './rows';

/** The shape of a cell says its state; its colour says whose it is. */
export type Shape = 'run' | 'start' | 'prep' | 'wait' | 'fail' | 'gone' | 'lost' | 'done';

export interface Card {
  task: TaskRow;
  shape: Shape;
  /** The node that it moved to, or came from, and the card it left there. */
  to?: string;
  from?: string;
  left?: string;
  /** How often the slot failed lately; whether a later task runs in its place. */
  failures?: number;
  healed?: boolean;
  /** When the card goes, or changes, without a word from the engine. */
  until?: number;
}

/** What failed or moved stays in sight for this long, in seconds. */
export const shownFor = 300;
/** A task has no node for a moment while the leader looks for one, or while the one before it stops: that is no news. */
const normalWait = 2;
const normalStop = 12;

const preparing = ['assigned', 'accepted', 'preparing'];
const ended = ['complete', 'shutdown', 'failed', 'rejected', 'remove', 'orphaned'];

export const hasEnded = (task: TaskRow): boolean => ended.includes(task.state);
export const hasFailed = (task: TaskRow): boolean => task.state === 'failed' || task.state === 'rejected';
const isWanted = (task: TaskRow): boolean => task.wanted !== 'shutdown' && task.wanted !== 'remove';

export const answers = (node: NodeRow | undefined): boolean => node?.state !== 'down' && node?.state !== 'disconnected';

function shapeOfLive(task: TaskRow, node: NodeRow | undefined): Shape {
  if (!task.node) return 'wait';
  if (!answers(node)) return 'lost';
  if (preparing.includes(task.state)) return 'prep';
  if (task.state !== 'running' || task.health === 'starting') return 'start';
  return task.health === 'unhealthy' ? 'fail' : 'run';
}

/** When a task without a node begins to be news. */
function knownAt(task: TaskRow): number {
  const created = task.created ?? 0;
  if (task.why?.code === 'pause') return Infinity; // its slot has a card for the failure before it
  if (task.why?.code === 'task-before') return created + normalStop;
  return task.why ? 0 : created + normalWait;
}

function liveCard(task: TaskRow, node: NodeRow | undefined, now: number): Card | null {
  const shape = shapeOfLive(task, node);
  return shape !== 'wait' || now >= knownAt(task) ? { task, shape } : null;
}

/** `tasks`: all of the slot, the latest first. */
export function cardsOf(tasks: readonly TaskRow[], nodeOf: (id: string) => NodeRow | undefined, now: number): Card[] {
  const out: Card[] = [];
  const failures = tasks.filter((t) => hasFailed(t) && now - (t.since ?? 0) < shownFor).length;
  let failureShown = false;
  tasks.forEach((task, i) => {
    const next = tasks[i - 1];
    if (!hasEnded(task) && isWanted(task)) {
      const card = liveCard(task, task.node ? nodeOf(task.node) : undefined, now);
      if (card) out.push(card);
      return;
    }
    if (hasFailed(task)) {
      const until = (task.since ?? 0) + shownFor;
      if (failureShown || (next && now >= until)) return;
      failureShown = true;
      const healed = tasks.slice(0, i).some((later) => later.state === 'running' && isWanted(later));
      out.push({ task, shape: 'fail', failures: Math.max(failures, 1), healed, ...(next && { until }) });
      return;
    }
    if (!next && isContainer(task)) {
      out.push({ task, shape: 'done' }); // it stays until somebody removes it, and can be started again
      return;
    }
    if (!next) {
      const until = (task.since ?? 0) + shownFor;
      if (task.state === 'complete' && now < until) out.push({ task, shape: 'done', until });
      return;
    }
    const until = (next.created ?? 0) + shownFor;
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

/** When a slot without a card gets one all the same: its task waits too long. */
export function firstLook(tasks: readonly TaskRow[], now: number): number | undefined {
  const [task] = tasks;
  if (!task || task.node || hasEnded(task) || !isWanted(task)) return undefined;
  const known = knownAt(task);
  return now < known && known < Infinity ? known : undefined;
}
