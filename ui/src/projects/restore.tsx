// A project's backups: restoring its data and release from one of them, and undoing that.
import { useState } from 'preact/hooks';
import { ConfirmForm } from '../components/confirm_form';
import { LoadState } from '../components/page';
import { type Row, Table } from '../components/table';
import { Backups, useBackupStatus } from '../resources/backups';
import { type Backup, type Restored, backupLabel, formatDate } from '../resources/restore_form';
import { refreshAfter, useLoad, useResource } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';

const msg = defineMessages({
  title: ['Restore this project', 'Restaurar este proyecto'],
  namesake: [
    'Another project is named {name} too, and a restore by that name would replace the data of both. Restore the volumes one at a time instead:',
    'Otro proyecto también se llama {name}, y restaurar por ese nombre reemplazaría los datos de ambos. Restaura los volúmenes de uno en uno:',
  ],
  storage: ['Storage', 'Datos'],
  backup: ['Backup', 'Copia'],
  none: ['The target has no backups.', 'El destino no tiene copias.'],
  restore: ['Restore', 'Restaurar'],
  undo: ['Undo the restore', 'Deshacer la restauración'],
  undoEarlier: ['Undo the earlier restore', 'Deshacer la restauración anterior'],
  go: ['Restore {name}', 'Restaurar {name}'],
  effect: ['The data is downloaded first. Then {name} stops, gets that data, and starts with the release that wrote it. Its present data is set aside, so you can undo this.', 'Primero se descargan los datos. Después {name} se detiene, los recibe y se inicia con la versión que los escribió. Sus datos actuales se apartan, así que puedes deshacerlo.'],
  undoEffect: ['{name} stops, and returns to the data and the release from before the restore.', '{name} se detiene, y vuelve a los datos y a la versión de antes de la restauración.'],
  item: ['{name} on {node}', '{name} en {node}'],
  data: ['Data', 'Datos'],
  release: ['Release', 'Versión'],
  prepare: ['Restoring: downloading the data', 'Restaurando: descargando los datos'],
  stop: ['Restoring: stopping the project', 'Restaurando: deteniendo el proyecto'],
  replace: ['Restoring: replacing the data', 'Restaurando: reemplazando los datos'],
  start: ['Restoring: starting the project', 'Restaurando: iniciando el proyecto'],
  'clean-up': ['Restoring: cleaning up', 'Restaurando: limpiando'],
  restored: ['Restored from the backup of {date}', 'Restaurado desde la copia del {date}'],
  undone: ['The restore was undone', 'La restauración se deshizo'],
  failed: ['The restore failed', 'La restauración falló'],
});

interface Restore {
  Stamp: string;
  BackupTime: number;
  Step: 'prepare' | 'stop' | 'replace' | 'start' | 'clean-up' | 'ended';
  /** The project has, or is getting, its state from before the restore. */
  Undo: boolean;
  /** With `Undo`, this is about the restore before it. */
  CanUndo?: boolean;
  Items: Restored[];
  Release: string[];
  Notes: string[];
  Failure: string;
  Blocker: string;
}

const pathOf = (name: string): string => `/panal/backups/projects/${encodeURIComponent(name)}`;

/** Without `backup`, it undoes the last restore. */
function RestoreForm({ name, title, backup, close }: { name: string; title: string; backup?: Backup; close: () => void }) {
  const { engine } = useViewState().cluster;
  const send = (query = '') => engine.post<Restore>(`${pathOf(name)}/${backup ? 'restore' : 'undo'}${query}`, backup ? { ID: backup.ID } : {});
  const plan = useLoad('plan', () => send('?dry-run=1'), { isOnce: true });
  const { Items = [], Release = [], Notes = [] } = plan.value ?? {};
  return (
    <ConfirmForm
      title={title} effects={[msg(backup ? 'effect' : 'undoEffect', { name }), ...Notes]} submitLabel={title} isReady={Boolean(plan.value)}
      command={`panal backup restore --project ${shellQuote(name)} ${backup ? `--at ${backup.ID}` : '--undo'}`} execute={() => refreshAfter(send())} close={close}
    >
      <LoadState of={plan} />
      {Items.length > 0 && <div><h3>{msg('data')}</h3>{Items.map(({ Name, Node, Warning }) => <p key={`${Name} ${Node}`}>{Node ? msg('item', { name: Name, node: Node }) : Name} <span class="bad">{Warning}</span></p>)}</div>}
      {Release.length > 0 && <div><h3>{msg('release')}</h3>{Release.map((text) => <p key={text}><code>{text}</code></p>)}</div>}
    </ConfirmForm>
  );
}

function LastRestore({ name }: { name: string }) {
  const [isUndoing, setUndoing] = useState(false);
  const last = useResource<Restore>(pathOf(name), { pollMs: 2000, ignoresEvents: true }).value;
  if (!last?.Stamp) return null;
  const { Step, Undo, CanUndo, Failure, Blocker, Notes, BackupTime } = last;
  const heading = Step !== 'ended' ? Step : Failure ? 'failed' : Undo ? 'undone' : 'restored';
  const title = msg(Undo ? 'undoEarlier' : 'undo');
  return (
    <section class={`steps restore is-${Step !== 'ended' ? 'working' : Failure ? 'failed' : 'done'}`} role="status">
      <div class="title">
        <h3>{msg(heading, { date: formatDate(BackupTime) })}</h3>
        {Step === 'ended' && (!Undo || CanUndo) && <button type="button" class="quiet" aria-expanded={isUndoing} onClick={() => setUndoing(!isUndoing)}>{title}</button>}
      </div>
      {[Failure, Blocker].map((text) => text && <p key={text} class="fault bad">{text}</p>)}
      {Notes.map((text) => <p key={text} class="muted small">{text}</p>)}
      {isUndoing && <RestoreForm name={name} title={title} close={() => setUndoing(false)} />}
    </section>
  );
}

export function ProjectBackups({ name, hasNamesake }: { name: string; hasNamesake: boolean }) {
  const { engine } = useViewState().cluster;
  const status = useBackupStatus();
  const { Target, State } = status.value ?? {};
  const list = useLoad(Boolean(Target) && `${Target} ${State?.Last.StartedAt}`, () => engine.post<Backup[]>('/panal/backups/list', {}), { ignoresEvents: true });
  const rows = [...list.value ?? []].reverse().map((backup): Row => ({
    key: backup.ID,
    text: backupLabel(backup),
    cells: [<>{backupLabel(backup)} <code class="muted">{backup.ID.slice(0, 8)}</code></>],
    forms: [{ label: msg('restore'), show: (_, close) => <RestoreForm name={name} title={msg('go', { name })} backup={backup} close={close} /> }],
  }));
  return (
    <>
      {Target && <LastRestore name={name} />}
      <Backups status={status} />
      {Target && hasNamesake && <p>{msg('namesake', { name })} <a href="#/storage">{msg('storage')}</a></p>}
      {Target && !hasNamesake && <Table title={msg('title')} headings={[msg('backup')]} rows={rows} right="admin" empty={list.value ? msg('none') : ''}><LoadState of={list} /></Table>}
    </>
  );
}
