// The confirmation dialog for an action. It overlays the sidebar, so the content behind it does not move.
import { useEffect, useRef, useState } from 'preact/hooks';
import { ApiError, messageOf } from '../api/client';
import { draftOf, rebaseDraft } from '../form/draft';
import { FieldErrors } from '../form/fields';
import { Form } from '../form/form';
import { PairLines } from '../form/groups';
import { type Pairs, validatePairs } from '../form/pairs';
import { describeError } from '../form/messages';
import { Command } from '../components/command';
import { Count } from '../components/count';
import { useViewState } from '../state/view_state';
import { isJob } from '../state/rows';
import { defineMessages } from '../text/messages';
import { ConflictError, type Outcome, executeAction, getService } from './execute';
import { ImageField } from './image_field';
import { NewService } from './new_service';
import { type LoadedSpecs, type Action, removesTarget, maxReplicas } from './action';
import type { Service, ServiceSpec } from './spec';
import { previewAction } from './preview';

const msg = defineMessages({
  replicas: ['Replicas', 'Réplicas'],
  completions: ['Completions', 'Ejecuciones'],
  labels: ['Labels, one per line', 'Etiquetas, una por línea'],
  meanwhile: ['Another user changed this in the meantime, so your change was not applied.', 'Otro usuario modificó esto mientras tanto, así que tu cambio no se aplicó.'],
  marked: ['Affected tasks (highlighted): {n}', 'Tareas afectadas (resaltadas): {n}'],
  same: ['Equivalent command', 'Comando equivalente'],
  cancel: ['Cancel', 'Cancelar'],
  close: ['Close', 'Cerrar'],
});

function NodeLabels({ labels, change }: { labels: Pairs; change: (labels: Pairs) => void }) {
  return (
    <FieldErrors.Provider value={new Map(validatePairs(labels, 'labels').map((error) => [error.field, describeError(error)]))}>
      <PairLines id="labels" label={msg('labels')} value={labels} change={change} />
    </FieldErrors.Provider>
  );
}

/** Loads the specs that an action depends on. The preview becomes more precise once they arrive. */
function useLoadedSpecs(action: Action, isSending: { current: boolean }, reportError: (error: unknown) => void): void {
  const { cluster, action: pending } = useViewState();
  const service = cluster.service(action.target);
  useEffect(() => {
    let isCurrent = true;
    const store = (loaded: LoadedSpecs) => {
      const current = pending.peek();
      if (!isCurrent || isSending.current || current?.kind !== action.kind || current.target !== action.target) return;
      const loadedService = loaded.service;
      const draft = current.kind === 'edit' && loadedService ? (current.draft ? rebaseDraft(current.draft, loadedService) : draftOf(loadedService)) : current.draft;
      pending.value = { ...current, loaded, ...(draft && { draft }) };
    };
    const fail = (error: unknown) => isCurrent && action.kind === 'edit' && reportError(error);
    if (service && service.mode !== 'container') void getService(cluster.engine, action.target).then((item) => store({ service: item })).catch(fail);
    else if (action.kind === 'drain' || action.kind === 'labels') {
      const specs = (all: Service[]) => new Map<string, ServiceSpec>(all.map((item) => [item.ID, item.Spec]));
      // An older daemon has no cluster volumes.
      const volumes = cluster.engine.get<{ Name: string }[]>('/panal/cluster-volumes').catch((error: unknown) => (error instanceof ApiError && error.status === 404 ? [] : Promise.reject(error)));
      void Promise.all([cluster.engine.get<Service[]>('/services'), volumes])
        .then(([all, found]) => store({ specs: specs(all), clusterVolumes: new Set(found.map(({ Name }) => Name)) })).catch(fail);
    }
    return () => { isCurrent = false; };
  }, [action.target, action.kind, service?.index]);
}

/** Replaces the form after an action that has succeeded with warnings. */
function WarningsDialog({ title, warnings, close }: { title: string; warnings: readonly string[]; close: () => void }) {
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => button.current?.focus(), []);
  return (
    <section class="action-dialog" aria-label={title}>
      <h3>{title}</h3>
      <div class="foot">
        {warnings.map((warning) => <p key={warning} class="bad" role="alert">{warning}</p>)}
        <div class="buttons"><button type="button" class="button go" ref={button} onClick={close}>{msg('close')}</button></div>
      </div>
    </section>
  );
}

export function ActionDialog({ action }: { action: Action }) {
  const view = useViewState();
  const { cluster } = view;
  const form = useRef<HTMLFormElement>(null);
  const [isBusy, setBusy] = useState(false);
  const [serverError, setServerError] = useState('');
  const [warned, setWarned] = useState<Outcome | null>(null);
  const affected = view.affected.value;
  void cluster.services.value;
  void cluster.nodes.value;
  const reportError = (error: unknown) => setServerError(messageOf(error));
  const isSending = useRef(false); // The user's own update is not a concurrent change.
  useLoadedSpecs(action, isSending, reportError);
  const preview = previewAction(cluster, action, [...affected.values()]);
  const isLoaded = action.kind !== 'edit' || action.draft !== undefined;
  useEffect(() => form.current?.querySelector<HTMLElement>('input, textarea, summary, .go')?.focus(), [isLoaded]);
  if (!preview) return null;

  const change = (next: Action) => { view.action.value = next; };
  const finish = ({ created }: Outcome) => {
    view.back();
    if (removesTarget(action.kind)) view.back();
    if (created) view.open({ kind: 'service', id: created });
  };
  if (warned) return <WarningsDialog title={preview.title} warnings={warned.warnings ?? []} close={() => finish(warned)} />;

  const submit = (event: Event) => {
    event.preventDefault();
    if (!preview.isReady || isBusy) return;
    setBusy(true);
    isSending.current = true;
    setServerError('');
    executeAction(cluster.engine, action, [...affected.values()].flatMap((task) => (task.container ? cluster.pathOn(task.node, `/containers/${task.container}`) : [])))
      .then((outcome) => (outcome?.warnings?.length ? setWarned(outcome) : finish(outcome ?? {})))
      .catch((error: unknown) => {
        if (error instanceof ConflictError) {
          change({ ...action, ...error.current });
          setServerError(msg('meanwhile'));
        } else reportError(error);
        setBusy(false);
        isSending.current = false;
      });
  };
  return (
    <form class="action-dialog" aria-label={preview.title} ref={form} onSubmit={submit}>
      <h3>{preview.title}</h3>
      {action.kind === 'create' && <NewService action={action} change={change} />}
      {action.kind === 'scale' && (
        <Count
          id="replicas" label={msg(isJob(cluster.service(action.target)?.mode) ? 'completions' : 'replicas')} value={action.replicas ?? 0} max={maxReplicas}
          change={(replicas) => change({ ...action, replicas })}
        />
      )}
      {action.kind === 'edit' && action.draft && <Form draft={action.draft} change={(draft) => change({ ...action, draft })} />}
      {action.kind === 'labels' && action.labels && <NodeLabels labels={action.labels} change={(labels) => change({ ...action, labels })} />}
      {action.kind === 'update' && <ImageField action={action} change={change} />}
      <div class="foot">
        {preview.effects.length > 0 && <p>{preview.effects.join(' ')}</p>}
        {preview.warnings.map((warning) => <p key={warning} class="bad">{warning}</p>)}
        {preview.advice && <div><p>{preview.advice.text}</p>{preview.advice.commands.map((line) => <Command key={line} line={line} />)}</div>}
        {affected.size > 0 && <p class="muted small">{msg('marked', { n: affected.size })}</p>}
        <div>
          <span class="muted small">{msg('same')}</span>
          <Command line={preview.command} />
        </div>
        {serverError && <p class="bad" role="alert">{serverError}</p>}
        <div class="buttons">
          <button type="button" class="button" onClick={() => view.back()}>{msg('cancel')}</button>
          <button class="button go" disabled={!preview.isReady || isBusy}>{preview.submitLabel}</button>
        </div>
      </div>
    </form>
  );
}

/** Holds the dialog on a page that has no sidebar. */
export function ActionDrawer() {
  const action = useViewState().action.value;
  return action && <aside class="drawer"><ActionDialog key={`${action.kind} ${action.target}`} action={action} /></aside>;
}
