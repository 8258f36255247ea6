// The steps of the tour, each with the actions to take and the checks that complete it.
import { type Facts, isReady, app, appOf, isImage, unjoinedMachine, nodeOf, running, runsAll, tasksOn, nodeToDisrupt } from './facts';

export type StepKey = 'join' | 'deploy' | 'scale' | 'update' | 'rollback' | 'drain' | 'lose';

/** A check stays passed once it has passed, because a step can undo its own change, such as draining a node. */
export interface Check {
  key: string;
  isSatisfied: (facts: Facts, subject: string) => boolean;
}

/** An action for the user. Its instruction is in messages.ts. */
export type TourAction =
  | { key: string; type: 'command'; on: 'first' | 'subject' | 'second'; line: (subject: string, join: string) => string }
  | { key: string; type: 'add' }
  | { key: string; type: 'plug' };

export interface Step {
  key: StepKey;
  /** Selects the node that the step concerns when the step begins. */
  subject?: (facts: Facts) => string;
  /** The subject may appear during the step, so it is selected again on every change. */
  hasLateSubject?: boolean;
  actions: readonly TourAction[];
  checks: readonly Check[];
  /** Whether to probe the application continuously. */
  shouldProbe?: (facts: Facts, subject: string) => boolean;
}

const command = (key: string, line: string | ((subject: string, join: string) => string), on: 'first' | 'subject' | 'second' = 'first'): TourAction => ({
  key, type: 'command', on, line: typeof line === 'string' ? () => line : line,
});

/** Enough responses to show that the application is available. */
const minResponses = 3;

export const steps: readonly Step[] = [
  {
    key: 'join',
    subject: (facts) => unjoinedMachine(facts)?.name ?? '',
    hasLateSubject: true,
    actions: [{ key: 'machine', type: 'add' }, command('join', (_, join) => join, 'subject'), command('nodes', 'panal node ls')],
    checks: [
      { key: 'machine', isSatisfied: (facts) => unjoinedMachine(facts)?.power === true },
      { key: 'joined', isSatisfied: (facts, subject) => isReady(nodeOf(facts, subject)) },
    ],
  },
  {
    key: 'deploy',
    actions: [
      command('create', `panal service create --name ${app.name} --publish ${app.port}:${app.port} --replicas ${app.few} ${app.image}`),
      command('ask', `curl localhost:${app.port}`, 'second'),
    ],
    checks: [
      { key: 'exists', isSatisfied: (facts) => appOf(facts) !== undefined },
      { key: 'runs', isSatisfied: (facts) => running(facts).length >= app.few },
      { key: 'answers', isSatisfied: (facts) => facts.answered > 0 },
    ],
    shouldProbe: (facts) => running(facts).length > 0,
  },
  {
    key: 'scale',
    actions: [command('scale', `panal service scale ${app.name}=${app.many}`), command('tasks', `panal service ps ${app.name}`)],
    checks: [{ key: 'many', isSatisfied: (facts) => running(facts).length >= app.many }],
  },
  {
    key: 'update',
    actions: [command('update', `panal service update --image ${app.next} ${app.name}`)],
    checks: [
      { key: 'next', isSatisfied: (facts) => runsAll(facts, app.next, app.many) },
      { key: 'meanwhile', isSatisfied: (facts) => facts.answered >= minResponses },
    ],
    shouldProbe: (facts) => isImage(appOf(facts)?.image, app.next),
  },
  {
    key: 'rollback',
    actions: [
      command('broken', `panal service update --image ${app.broken} ${app.name}`),
      command('rollback', `panal service rollback ${app.name}`),
    ],
    checks: [
      { key: 'paused', isSatisfied: (facts) => appOf(facts)?.update?.state === 'paused' },
      { key: 'back', isSatisfied: (facts) => appOf(facts)?.update?.state !== 'paused' && runsAll(facts, app.next, app.many) },
    ],
  },
  {
    key: 'drain',
    subject: nodeToDisrupt,
    actions: [
      command('drain', (subject) => `panal node update --availability drain ${subject}`),
      command('active', (subject) => `panal node update --availability active ${subject}`),
    ],
    checks: [
      {
        key: 'empty',
        isSatisfied: (facts, subject) =>
          nodeOf(facts, subject)?.availability === 'drain' && tasksOn(facts, subject) === 0 && running(facts).length >= app.many,
      },
      { key: 'active', isSatisfied: (facts, subject) => nodeOf(facts, subject)?.availability !== 'drain' },
    ],
  },
  {
    key: 'lose',
    subject: nodeToDisrupt,
    actions: [{ key: 'plug', type: 'plug' }, command('ask', `curl localhost:${app.port}`)],
    checks: [
      { key: 'silent', isSatisfied: (facts, subject) => nodeOf(facts, subject)?.state === 'down' },
      { key: 'moved', isSatisfied: (facts, subject) => !isReady(nodeOf(facts, subject)) && running(facts).length >= app.many },
      { key: 'always', isSatisfied: (facts, subject) => !isReady(nodeOf(facts, subject)) && facts.answered >= minResponses },
    ],
    shouldProbe: (facts, subject) => facts.machines.some((machine) => machine.name === subject && !machine.power),
  },
];

/**
 * Returns the checks that pass now or passed earlier. Each requires the previous one, so that "active again" cannot
 * pass for a node that was never drained.
 */
export function passedChecks(step: Step, facts: Facts, subject: string, before: readonly string[]): string[] {
  const out: string[] = [];
  for (const { key, isSatisfied } of step.checks) {
    if (!before.includes(key) && !isSatisfied(facts, subject)) break;
    out.push(key);
  }
  return out;
}
