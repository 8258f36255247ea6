// The question stands in the rail above the buttons, and covers, never pushes. Its button repeats the act.
import { useEffect, useRef, useState } from 'preact/hooks';
import { draftOf, onto } from '../form/draft';
import { Faults } from '../form/fields';
import { Form } from '../form/form';
import { PairLines } from '../form/groups';
import { type Pairs, pairFaults } from '../form/pairs';
import { faultInWords } from '../form/messages';
import { Command } from '../components/command';
import { Count } from '../components/count';
import { useDesk } from '../state/view_state';
import { isJob } from '../state/rows';
import { speak } from '../text/messages';
import { ChangedMeanwhile, carryOut, getService } from './execute';
import { Image } from './image_field';
import { NewService } from './new_service';
import { type Known, type Question, isLast, mostReplicas } from './action';
import type { Service, ServiceSpec } from './spec';
import { outlookOf } from './preview';

const say = speak({
  replicas: ['Replicas', 'Réplicas'],
  completions: ['Completions', 'Ejecuciones'],
  labels: ['Labels, one per line', 'Etiquetas, una por línea'],
  meanwhile: ['Another user changed this in the meantime, so your change was not applied.', 'Otro usuario modificó esto mientras tanto, así que tu cambio no se aplicó.'],
  marked: ['Affected tasks (highlighted): {n}', 'Tareas afectadas (resaltadas): {n}'],
  same: ['Equivalent command', 'Comando equivalente'],
  cancel: ['Cancel', 'Cancelar'],
});

function NodeLabels({ labels, change }: { labels: Pairs; change: (labels: Pairs) => void }) {
  return (
    <Faults.Provider value={new Map(pairFaults(labels, 'labels').map((fault) => [fault.field, faultInWords(fault)]))}>
      <PairLines id="labels" label={say('labels')} value={labels} change={change} />
    </Faults.Provider>
  );
}

/** The specs say how an update goes, and where a task may run: the sentences get more exact once they are there. */
function useKnown(question: Question, isSending: { current: boolean }, refuse: (error: unknown) => void): void {
  const { cluster, question: asked } = useDesk();
  const service = cluster.service(question.about);
  useEffect(() => {
    let isWanted = true;
    const take = (known: Known) => {
      const now = asked.peek();
      if (!isWanted || isSending.current || now?.kind !== question.kind || now.about !== question.about) return;
      const read = known.service;
      const draft = now.kind === 'edit' && read ? (now.draft ? onto(now.draft, read) : draftOf(read)) : now.draft;
      asked.value = { ...now, known, ...(draft && { draft }) };
    };
    const fail = (error: unknown) => isWanted && question.kind === 'edit' && refuse(error);
    if (service && service.mode !== 'container') void getService(cluster.engine, question.about).then((one) => take({ service: one })).catch(fail);
    else if (question.kind === 'drain' || question.kind === 'labels') {
      const specs = (all: Service[]) => new Map<string, ServiceSpec>(all.map((one) => [one.ID, one.Spec]));
      void cluster.engine.get<Service[]>('/services').then((all) => take({ specs: specs(all) })).catch(fail);
    }
    return () => { isWanted = false; };
  }, [question.about, question.kind, service?.index]);
}

export function Ask({ question }: { question: Question }) {
  const desk = useDesk();
  const { cluster } = desk;
  const form = useRef<HTMLFormElement>(null);
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState('');
  const touched = desk.touched.value;
  void cluster.services.value;
  void cluster.nodes.value;
  const refuse = (error: unknown) => setRefusal(error instanceof Error ? error.message : String(error));
  const isSending = useRef(false); // what one changes oneself is no news
  useKnown(question, isSending, refuse);
  const outlook = outlookOf(cluster, question, [...touched.values()]);
  const isRead = question.kind !== 'edit' || question.draft !== undefined;
  useEffect(() => form.current?.querySelector<HTMLElement>('input, textarea, summary, .go')?.focus(), [isRead]);
  if (!outlook) return null;

  const change = (next: Question) => { desk.question.value = next; };
  const submit = (event: Event) => {
    event.preventDefault();
    if (!outlook.isReady || isBusy) return;
    setBusy(true);
    isSending.current = true;
    setRefusal('');
    carryOut(cluster.engine, question, [...touched.values()].flatMap((task) => task.container ?? []))
      .then((created) => {
        desk.back();
        if (isLast(question.kind)) desk.back();
        if (created) desk.open({ kind: 'service', id: created });
      })
      .catch((error: unknown) => {
        if (error instanceof ChangedMeanwhile) {
          change({ ...question, ...error.now });
          setRefusal(say('meanwhile'));
        } else refuse(error);
        setBusy(false);
        isSending.current = false;
      });
  };
  return (
    <form class="ask" aria-label={outlook.title} ref={form} onSubmit={submit}>
      <h3>{outlook.title}</h3>
      {question.kind === 'create' && <NewService question={question} change={change} />}
      {question.kind === 'scale' && (
        <Count
          id="replicas" label={say(isJob(cluster.service(question.about)?.mode) ? 'completions' : 'replicas')} value={question.replicas ?? 0} most={mostReplicas}
          change={(replicas) => change({ ...question, replicas })}
        />
      )}
      {question.kind === 'edit' && question.draft && <Form draft={question.draft} change={(draft) => change({ ...question, draft })} />}
      {question.kind === 'labels' && question.labels && <NodeLabels labels={question.labels} change={(labels) => change({ ...question, labels })} />}
      {question.kind === 'update' && <Image question={question} change={change} />}
      <div class="foot">
        {outlook.what.length > 0 && <p>{outlook.what.join(' ')}</p>}
        {outlook.warnings.map((warning) => <p key={warning} class="bad">{warning}</p>)}
        {touched.size > 0 && <p class="muted small">{say('marked', { n: touched.size })}</p>}
        <div>
          <span class="muted small">{say('same')}</span>
          <Command line={outlook.command} />
        </div>
        {refusal && <p class="bad" role="alert">{refusal}</p>}
        <div class="buttons">
          <button type="button" class="button" onClick={() => desk.back()}>{say('cancel')}</button>
          <button class="button go" disabled={!outlook.isReady || isBusy}>{outlook.go}</button>
        </div>
      </div>
    </form>
  );
}
