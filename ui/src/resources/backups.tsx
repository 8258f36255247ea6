// Shows the state of the off-site backups, starts one, and opens the form that restores a volume.
import { useState } from 'preact/hooks';
import { Command } from '../components/command';
import { ConfirmForm } from '../components/confirm_form';
import { LoadState } from '../components/page';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { RestoreForm, type Restored, formatDate } from './restore_form';
import { formatSize } from '../text/sizes';
import { type Resource, refreshAfter, useResource } from '../state/use_resource';

const msg = defineMessages({
  title: ['Backups', 'Copias de seguridad'],
  run: ['Back up now', 'Hacer una copia'],
  restore: ['Restore a volume', 'Restaurar un volumen'],
  notSetUp: ['Backups are not set up. This command chooses where they go:', 'No hay copias configuradas. Este comando elige su destino:'],
  target: ['Target: {target}', 'Destino: {target}'],
  paused: ['Backups are paused.', 'Las copias están en pausa.'],
  waiting: ['The backup is about to start.', 'La copia está a punto de empezar.'],
  running: ['In progress: {activity}', 'En curso: {activity}'],
  complete: ['The backup of {date} is complete, with {size}.', 'La copia del {date} está completa, con {size}.'],
  partial: ['The backup of {date} is partial:', 'La copia del {date} es parcial:'],
  failed: ['The backup of {date} has failed:', 'La copia del {date} ha fallado:'],
  uncovered: ['Not covered: {text}', 'Sin cubrir: {text}'],
  effect: ['Containers that write to their volumes may pause briefly. Afterward, older backups expire by the rule {keep}.', 'Los contenedores que escriben en sus volúmenes pueden pausarse brevemente. Después, las copias antiguas caducan según la regla {keep}.'],
  go: ['Start the backup', 'Iniciar la copia'],
  restored: ['{name} on {node} has the data of {date}.', '{name} en {node} tiene los datos del {date}.'],
  previous: ['Its previous data is kept as {name}.', 'Sus datos anteriores se conservan como {name}.'],
});

interface Attempt {
  StartedAt?: number;
  Error: string;
  SizeBytes: number;
  Gaps: { Message: string }[];
  Uncovered: string[];
  Warnings: string[];
}

/** The response of GET /panal/backups. */
export interface BackupStatus {
  Target: string;
  Keep: string;
  Paused: boolean;
  State: { Activity: string; ServedBackup: number; Last: Attempt };
}

const pollMs = 3000;

function LastAttempt({ last }: { last: Attempt }) {
  if (!last.StartedAt) return null;
  const errors = last.Error ? [last.Error] : last.Gaps.map((gap) => gap.Message);
  const result = last.Error ? 'failed' : errors.length ? 'partial' : 'complete';
  const notes = [...last.Warnings, ...last.Uncovered.map((text) => msg('uncovered', { text }))];
  return (
    <>
      <p class={errors.length ? 'bad' : ''}>{msg(result, { date: formatDate(last.StartedAt), size: formatSize(last.SizeBytes) })}</p>
      {errors.map((text) => <p key={text} class="bad">{text}</p>)}
      {notes.map((text) => <p key={text} class="muted small">{text}</p>)}
    </>
  );
}

function RestoreResult({ result: { Name, Node, Time, Previous, Warning } }: { result: Restored }) {
  return (
    <>
      <p><strong>{msg('restored', { name: Name, node: Node, date: formatDate(Time) })}</strong> {Previous && msg('previous', { name: Previous })}</p>
      {Warning && <p class="bad">{Warning}</p>}
    </>
  );
}

export const useBackupStatus = () => useResource<BackupStatus>('/panal/backups', { pollMs, ignoresEvents: true });

export function Backups({ status: loaded, restoresVolumes = false }: { status: Resource<BackupStatus>; restoresVolumes?: boolean }) {
  const { engine } = useViewState().cluster;
  const { value: status, error: lastError } = loaded;
  const [open, setOpen] = useState<'run' | 'restore'>();
  const [requested, setRequested] = useState(0);
  const [restored, setRestored] = useState<Restored>();
  const [isRestoring, setRestoring] = useState(false);
  if (!status) return <LoadState of={loaded} />;

  const { Target: target, Paused: isPaused, State: state } = status;
  const close = () => setOpen(undefined);
  const toggle = (form: typeof open) => {
    setRestored(undefined);
    setOpen(open === form ? undefined : form);
  };
  const run = () => refreshAfter(engine.post<number>('/panal/backups/run').then(setRequested));
  const progress = isPaused ? msg('paused') : state.Activity ? msg('running', { activity: state.Activity }) : requested > state.ServedBackup && msg('waiting');
  return (
    <section class="backups">
      <div class="title">
        <h2>{msg('title')}</h2>
        <div>
          {target && (restoresVolumes ? ['run', 'restore'] as const : ['run'] as const).map((form) => (
            <button key={form} type="button" class="button" aria-expanded={open === form} disabled={isRestoring} onClick={() => toggle(form)}>{msg(form)}</button>
          ))}
        </div>
      </div>
      {open === 'run' && <ConfirmForm title={msg('run')} effects={[msg('effect', { keep: status.Keep })]} command="panal backup now" submitLabel={msg('go')} execute={run} close={close} />}
      {open === 'restore' && <RestoreForm title={msg('restore')} isRestoring={isRestoring} setRestoring={setRestoring} onRestored={setRestored} close={close} />}
      <div aria-live="polite">
        {lastError && <p class="bad">{lastError}</p>}
        {restored && <RestoreResult result={restored} />}
        {progress && <p>{progress}</p>}
        <LastAttempt last={state.Last} />
      </div>
      <p class="muted small">{msg(target ? 'target' : 'notSetUp', { target })}</p>
      {!target && <Command line="panal backup target TARGET" />}
    </section>
  );
}
