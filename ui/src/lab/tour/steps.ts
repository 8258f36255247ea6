// The lessons of the tour, in their order: what one types, and what the cluster must do for a lesson to be learned.
import { type Facts, answers, app, appOf, isOf, newcomer, nodeOf, running, runsAll, tasksOn, victim } from './facts';

export type StepKey = 'join' | 'deploy' | 'scale' | 'update' | 'rollback' | 'drain' | 'lose';

/** Once it holds, it stays so: a drained node is given back within the same lesson. */
export interface Check {
  key: string;
  holds: (facts: Facts, subject: string) => boolean;
}

/** Something to do, with the text that stands above it in text.ts. */
export type Deed =
  | { key: string; type: 'command'; on: 'first' | 'subject' | 'second'; line: (subject: string, join: string) => string }
  | { key: string; type: 'add' }
  | { key: string; type: 'plug' };

export interface Step {
  key: StepKey;
  /** The node that the lesson is about; chosen when it begins. */
  subject?: (facts: Facts) => string;
  /** The subject may come while the lesson runs. */
  isLate?: boolean;
  deeds: readonly Deed[];
  checks: readonly Check[];
  /** From when on the application is asked all the time. */
  asks?: (facts: Facts, subject: string) => boolean;
}

const command = (key: string, line: string | ((subject: string, join: string) => string), on: 'first' | 'subject' | 'second' = 'first'): Deed => ({
  key, type: 'command', on, line: typeof line === 'string' ? () => line : line,
});

/** Enough to see that no request was lost by chance. */
const fewAnswers = 3;

export const steps: readonly Step[] = [
  {
    key: 'join',
    subject: (facts) => newcomer(facts)?.name ?? '',
    isLate: true,
    deeds: [{ key: 'machine', type: 'add' }, command('join', (_, join) => join, 'subject'), command('nodes', 'docker node ls')],
    checks: [
      { key: 'machine', holds: (facts) => newcomer(facts)?.power === true },
      { key: 'joined', holds: (facts, subject) => answers(nodeOf(facts, subject)) },
    ],
  },
  {
    key: 'deploy',
    deeds: [
      command('create', `docker service create --name ${app.name} --publish ${app.port}:${app.port} --replicas ${app.few} ${app.image}`),
      command('ask', `curl localhost:${app.port}`, 'second'),
    ],
    checks: [
      { key: 'exists', holds: (facts) => appOf(facts) !== undefined },
      { key: 'runs', holds: (facts) => running(facts).length >= app.few },
      { key: 'answers', holds: (facts) => facts.answered > 0 },
    ],
    asks: (facts) => running(facts).length > 0,
  },
  {
    key: 'scale',
    deeds: [command('scale', `docker service scale ${app.name}=${app.many}`), command('tasks', `docker service ps ${app.name}`)],
    checks: [{ key: 'many', holds: (facts) => running(facts).length >= app.many }],
  },
  {
    key: 'update',
    deeds: [command('update', `docker service update --image ${app.next} ${app.name}`)],
    checks: [
      { key: 'next', holds: (facts) => runsAll(facts, app.next, app.many) },
      { key: 'meanwhile', holds: (facts) => facts.answered >= fewAnswers },
    ],
    asks: (facts) => isOf(appOf(facts)?.image, app.next),
  },
  {
    key: 'rollback',
    deeds: [
      command('broken', `docker service update --image ${app.broken} ${app.name}`),
      command('rollback', `docker service rollback ${app.name}`),
    ],
    checks: [
      { key: 'paused', holds: (facts) => appOf(facts)?.update?.state === 'paused' },
      { key: 'back', holds: (facts) => appOf(facts)?.update?.state !== 'paused' && runsAll(facts, app.next, app.many) },
    ],
  },
  {
    key: 'drain',
    subject: victim,
    deeds: [
      command('drain', (subject) => `docker node update --availability drain ${subject}`),
      command('active', (subject) => `docker node update --availability active ${subject}`),
    ],
    checks: [
      {
        key: 'empty',
        holds: (facts, subject) =>
          nodeOf(facts, subject)?.availability === 'drain' && tasksOn(facts, subject) === 0 && running(facts).length >= app.many,
      },
      { key: 'active', holds: (facts, subject) => nodeOf(facts, subject)?.availability !== 'drain' },
    ],
  },
  {
    key: 'lose',
    subject: victim,
    deeds: [{ key: 'plug', type: 'plug' }, command('ask', `curl localhost:${app.port}`)],
    checks: [
      { key: 'silent', holds: (facts, subject) => nodeOf(facts, subject)?.state === 'down' },
      { key: 'moved', holds: (facts, subject) => !answers(nodeOf(facts, subject)) && running(facts).length >= app.many },
      { key: 'always', holds: (facts, subject) => !answers(nodeOf(facts, subject)) && facts.answered >= fewAnswers },
    ],
    asks: (facts, subject) => facts.machines.some((machine) => machine.name === subject && !machine.power),
  },
];

/**
 * Which checks hold now or have held before. Each waits for the one above it, so that "back in use" is not true of a node
 * that was never drained.
 */
export function learned(step: Step, facts: Facts, subject: string, before: readonly string[]): string[] {
  const out: string[] = [];
  for (const { key, holds } of step.checks) {
    if (!before.includes(key) && !holds(facts, subject)) break;
    out.push(key);
  }
  return out;
}
