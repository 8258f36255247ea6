// The tour: one lesson at a time, with what to type and what the cluster has to do.
import { useComputed, useSignal, useSignalEffect } from '@preact/signals';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Icon } from '../../components/icon';
import { Command } from '../../components/command';
import type { Cluster } from '../../state/cluster';
import type { Answer, Lab } from '../lab';
import { checkOf, deedOf, introOf, say, titleOf } from '../messages';
import { type Facts, app } from './facts';
import { Progress } from './progress';
import { type Deed, type Step, steps } from './steps';

type Key<Say extends (key: never) => string> = Parameters<Say>[0];

interface Props {
  lab: Lab;
  cluster: Cluster;
  /** Types a line into a machine's terminal. */
  type: (node: string, line: string) => void;
}

/** What a machine needs to be joined as a worker: only managers know the token. */
function useJoinLine(cluster: Cluster): string {
  const [line, setLine] = useState('');
  const address = cluster.node(cluster.about.value?.me)?.address ?? '';
  useEffect(() => {
    const ask = async () => {
      const { JoinTokens } = await cluster.engine.get<{ JoinTokens: { Worker: string } }>('/swarm');
      setLine(`docker swarm join --token ${JoinTokens.Worker} ${address}:2377`);
    };
    if (address) ask().catch(() => setLine(''));
  }, [cluster, address]);
  return line;
}

function DeedView({ step, deed, subject, join, lab, type }: { step: Step; deed: Deed; subject: string; join: string } & Omit<Props, 'cluster'>) {
  const machines = lab.line.value?.nodes ?? [];
  const text = deedOf(`${step.key}_${deed.key}` as Key<typeof deedOf>, { node: subject });
  if (deed.type === 'add') {
    return (
      <li>
        <p>{text}</p>
        <button type="button" class="button" data-key={`tour-${deed.key}`} disabled={subject !== ''} onClick={() => void lab.add(true)}>{say('add')}</button>
      </li>
    );
  }
  if (deed.type === 'plug') {
    const isOn = machines.find((machine) => machine.name === subject)?.power !== false;
    return (
      <li>
        <p>{text}</p>
        <button type="button" class="button" data-key={`tour-${deed.key}`} disabled={!subject} onClick={() => void lab.power(subject, !isOn)}>
          <Icon of="plug" />{say(isOn ? 'unplug' : 'plug')}: {subject}
        </button>
      </li>
    );
  }
  const alive = machines.filter((machine) => machine.power && machine.network && !machine.unfinished && machine.name !== subject);
  const on = deed.on === 'subject' ? subject : (alive[deed.on === 'second' ? 1 : 0] ?? alive[0])?.name ?? '';
  const line = deed.line(subject, join);
  if (!on || !line) return null;
  return (
    <li>
      <p>{text}</p>
      <Command line={line} />
      <button type="button" class="quiet" data-key={`tour-${deed.key}`} onClick={() => type(on, line)}>{say('runOn', { node: on })}</button>
    </li>
  );
}

function Heard({ answer }: { answer: Answer | null }) {
  return (
    <p class="heard small" aria-hidden="true">
      {answer && (answer.answered
        ? <>{say('hears', { address: `${answer.address}:${app.port}` })} <span class="mono">{answer.text}</span></>
        : say('hearsNothing', { address: `${answer.address}:${app.port}` }))}
    </p>
  );
}

export function Tour({ lab, cluster, type }: Props) {
  const progress = useMemo(() => new Progress(), []);
  const answered = useSignal(0);
  const heard = useSignal<Answer | null>(null);
  const join = useJoinLine(cluster);
  const facts = useComputed<Facts>(() => {
    void cluster.beat.value;
    const services = cluster.services.value;
    return {
      machines: lab.line.value?.nodes ?? [], nodes: cluster.nodes.value, services, answered: answered.value,
      tasks: services.flatMap((service) => cluster.tasksOf(service.id)),
    };
  });
  useSignalEffect(() => {
    void progress.at; // another lesson looks at once, too
    progress.look(lab.line.value?.id ?? '', facts.value);
  });

  const { at, done, passed, subject } = progress;
  const step = steps[at];
  const asks = useComputed(() => steps[progress.at]?.asks?.(facts.value, progress.subject) ?? false);
  useEffect(() => {
    answered.value = 0;
    heard.value = null;
    if (!asks.value) return undefined;
    const end = new AbortController();
    const hear = (answer: Answer) => {
      heard.value = answer;
      if (answer.answered) answered.value += 1;
    };
    lab.ask(app.port, hear, end.signal);
    return () => end.abort();
  }, [at, asks.value]);

  if (!step) {
    return (
      <aside class="tour" aria-label={say('tour')}>
        <h1 tabIndex={-1}>{say('over')}</h1>
        <p>{say('overText')}</p>
        <div class="ways"><button type="button" class="button" onClick={() => progress.go(0)}>{say('again')}</button></div>
      </aside>
    );
  }
  const isLearned = done.length === step.checks.length;
  const isLast = at === steps.length - 1;
  return (
    <aside class="tour" aria-label={say('tour')}>
      <p class="muted small">{say('step', { a: at + 1, b: steps.length })}</p>
      <h1 tabIndex={-1} data-key="tour-title">{titleOf(step.key)}</h1>
      <p>{introOf(step.key, { node: subject })}</p>
      <ol class="deeds" key={step.key}>
        {step.deeds.map((deed) => <DeedView key={deed.key} {...{ step, deed, subject, join, lab, type }} />)}
      </ol>
      {step.asks && <Heard answer={heard.value} />}
      <ul class="checks" aria-live="polite">
        {step.checks.map(({ key }) => (
          <li key={key} class={done.includes(key) ? 'yes' : ''} data-check={key}>
            <Icon of={done.includes(key) ? 'ok' : 'wait'} />{checkOf(`${step.key}_${key}` as Key<typeof checkOf>, { node: subject })}
          </li>
        ))}
      </ul>
      <div class="ways">
        {at > 0 && <button type="button" class="button" data-key="tour-previous" onClick={() => progress.go(at - 1)}>{say('previous')}</button>}
        <button type="button" class={`button ${isLearned ? 'go' : ''}`} data-key="tour-next" disabled={!isLearned} onClick={() => progress.go(at + 1)}>
          {say(isLast ? 'finish' : 'next')}
        </button>
      </div>
      <ol class="lessons">
        {steps.map(({ key }, i) => (
          <li key={key} aria-current={i === at ? 'step' : undefined}><Icon of={i < passed ? 'ok' : i === at ? 'start' : 'wait'} />{titleOf(key)}</li>
        ))}
      </ol>
    </aside>
  );
}
