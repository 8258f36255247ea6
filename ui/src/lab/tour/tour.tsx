// The tour panel, which shows one step at a time with its actions and checks.
import { useComputed, useSignal, useSignalEffect } from '@preact/signals';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Icon } from '../../components/icon';
import { Command } from '../../components/command';
import type { Cluster } from '../../state/cluster';
import type { ProbeResult, Lab } from '../lab';
import { checkOf, instructionOf, introOf, msg, titleOf } from '../messages';
import { type Facts, app } from './facts';
import { Progress } from './progress';
import { type TourAction, type Step, steps } from './steps';

type Key<Say extends (key: never) => string> = Parameters<Say>[0];

interface Props {
  lab: Lab;
  cluster: Cluster;
  /** Types a line into a machine's terminal. */
  type: (node: string, line: string) => void;
}

/** Fetches the join token from a manager and returns the command that joins a worker. */
function useJoinLine(cluster: Cluster): string {
  const [line, setLine] = useState('');
  const address = cluster.node(cluster.info.value?.me)?.address ?? '';
  useEffect(() => {
    const load = async () => {
      const { JoinTokens } = await cluster.engine.get<{ JoinTokens: { Worker: string } }>('/swarm');
      setLine(`panal swarm join --token ${JoinTokens.Worker} ${address}:2377`);
    };
    if (address) load().catch(() => setLine(''));
  }, [cluster, address]);
  return line;
}

function TourActionView({ step, action, subject, join, lab, type }: { step: Step; action: TourAction; subject: string; join: string } & Omit<Props, 'cluster'>) {
  const machines = lab.state.value?.nodes ?? [];
  const text = instructionOf(`${step.key}_${action.key}` as Key<typeof instructionOf>, { node: subject });
  if (action.type === 'add') {
    return (
      <li>
        <p>{text}</p>
        <button type="button" class="button" data-key={`tour-${action.key}`} disabled={subject !== ''} onClick={() => void lab.add({ alone: true })}>{msg('add')}</button>
      </li>
    );
  }
  if (action.type === 'plug') {
    const isOn = machines.find((machine) => machine.name === subject)?.power !== false;
    return (
      <li>
        <p>{text}</p>
        <button type="button" class="button" data-key={`tour-${action.key}`} disabled={!subject} onClick={() => void lab.power(subject, !isOn)}>
          <Icon of="plug" />{msg(isOn ? 'unplug' : 'plug')}: {subject}
        </button>
      </li>
    );
  }
  const alive = machines.filter((machine) => machine.power && machine.network && !machine.unfinished && machine.name !== subject);
  const on = action.on === 'subject' ? subject : (alive[action.on === 'second' ? 1 : 0] ?? alive[0])?.name ?? '';
  const line = action.line(subject, join);
  if (!on || !line) return null;
  return (
    <li>
      <p>{text}</p>
      <Command line={line} />
      <button type="button" class="quiet" data-key={`tour-${action.key}`} onClick={() => type(on, line)}>{msg('runOn', { node: on })}</button>
    </li>
  );
}

function LastProbe({ result }: { result: ProbeResult | null }) {
  return (
    <p class="heard small" aria-hidden="true">
      {result && (result.answered
        ? <>{msg('hears', { address: `${result.address}:${app.port}` })} <span class="mono">{result.text}</span></>
        : msg('hearsNothing', { address: `${result.address}:${app.port}` }))}
    </p>
  );
}

export function Tour({ lab, cluster, type }: Props) {
  const progress = useMemo(() => new Progress(), []);
  const answered = useSignal(0);
  const lastProbe = useSignal<ProbeResult | null>(null);
  const join = useJoinLine(cluster);
  const facts = useComputed<Facts>(() => {
    void cluster.cardsVersion.value;
    const services = cluster.services.value;
    return {
      machines: lab.state.value?.nodes ?? [], nodes: cluster.nodes.value, services, answered: answered.value,
      tasks: services.flatMap((service) => cluster.tasksOf(service.id)),
    };
  });
  useSignalEffect(() => {
    void progress.at; // Also evaluate when the step changes.
    progress.evaluate(lab.state.value?.id ?? '', facts.value);
  });

  const { at: index, done, passed, subject } = progress;
  const step = steps[index];
  const shouldProbe = useComputed(() => steps[progress.at]?.shouldProbe?.(facts.value, progress.subject) ?? false);
  useEffect(() => {
    answered.value = 0;
    lastProbe.value = null;
    if (!shouldProbe.value) return undefined;
    const controller = new AbortController();
    const onResult = (result: ProbeResult) => {
      lastProbe.value = result;
      if (result.answered) answered.value += 1;
    };
    lab.probe(app.port, onResult, controller.signal);
    return () => controller.abort();
  }, [index, shouldProbe.value]);

  if (!step) {
    return (
      <aside class="tour" aria-label={msg('tour')}>
        <h1 tabIndex={-1}>{msg('over')}</h1>
        <p>{msg('overText')}</p>
        <div class="ways"><button type="button" class="button" onClick={() => progress.goTo(0)}>{msg('again')}</button></div>
      </aside>
    );
  }
  const isComplete = done.length === step.checks.length;
  const isLast = index === steps.length - 1;
  return (
    <aside class="tour" aria-label={msg('tour')}>
      <p class="muted small">{msg('step', { a: index + 1, b: steps.length })}</p>
      <h1 tabIndex={-1} data-key="tour-title">{titleOf(step.key)}</h1>
      <p>{introOf(step.key, { node: subject })}</p>
      <ol class="tour-actions" key={step.key}>
        {step.actions.map((action) => <TourActionView key={action.key} {...{ step, action, subject, join, lab, type }} />)}
      </ol>
      {step.shouldProbe && <LastProbe result={lastProbe.value} />}
      <ul class="checks" aria-live="polite">
        {step.checks.map(({ key }) => (
          <li key={key} class={done.includes(key) ? 'yes' : ''} data-check={key}>
            <Icon of={done.includes(key) ? 'ok' : 'wait'} />{checkOf(`${step.key}_${key}` as Key<typeof checkOf>, { node: subject })}
          </li>
        ))}
      </ul>
      <div class="ways">
        {index > 0 && <button type="button" class="button" data-key="tour-previous" onClick={() => progress.goTo(index - 1)}>{msg('previous')}</button>}
        <button type="button" class={`button ${isComplete ? 'go' : ''}`} data-key="tour-next" disabled={!isComplete} onClick={() => progress.goTo(index + 1)}>
          {msg(isLast ? 'finish' : 'next')}
        </button>
      </div>
      <ol class="lessons">
        {steps.map(({ key }, i) => (
          <li key={key} aria-current={i === index ? 'step' : undefined}><Icon of={i < passed ? 'ok' : i === index ? 'start' : 'wait'} />{titleOf(key)}</li>
        ))}
      </ol>
    </aside>
  );
}
