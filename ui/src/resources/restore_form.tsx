// Restores a volume from a chosen backup.
import { useEffect, useState } from 'preact/hooks';
import { ConfirmForm } from '../components/confirm_form';
import { useViewState } from '../state/view_state';
import { formatTime } from '../text/dates';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { formatSize } from '../text/sizes';
import { refreshAfter } from '../state/use_resource';

const msg = defineMessages({
  date: ['Backup', 'Copia'],
  volume: ['Volume', 'Volumen'],
  choose: ['Choose a volume', 'Elige un volumen'],
  loading: ['Reading the target…', 'Leyendo el destino…'],
  noBackups: ['The target has no backups.', 'El destino no tiene copias.'],
  noVolumes: ['This backup has no volumes.', 'Esta copia no tiene volúmenes.'],
  onNode: ['{name} on {node}', '{name} en {node}'],
  partial: ['partial', 'parcial'],
  foreign: ['another swarm', 'otro swarm'],
  damaged: ['damaged', 'dañada'],
  replaces: ['All files of {name} are replaced with those of {date} ({size}).', 'Todos los archivos de {name} se sustituyen por los del {date} ({size}).'],
  keepsVolume: ['Its current files are kept in a new volume, {name}-before-restore-TIME. Stop its containers, or scale its service to 0, first.', 'Sus archivos actuales se conservan en un volumen nuevo, {name}-before-restore-HORA. Antes, detén sus contenedores o escala su servicio a 0.'],
  keepsSnapshot: ['Its current files are kept as the snapshot before-restore-TIME, and its task restarts.', 'Sus archivos actuales se conservan en la instantánea before-restore-HORA, y su tarea se reinicia.'],
  isForeign: ['Another swarm wrote this backup, so it may not have your data.', 'Otro swarm escribió esta copia, así que puede no tener tus datos.'],
  isDamaged: ['A part of this backup is missing at the target, so the restore may fail.', 'Falta una parte de esta copia en el destino, así que la restauración puede fallar.'],
  vanished: ['The data had vanished before this backup. This is its last good copy.', 'Los datos habían desaparecido antes de esta copia. Esta es su última copia buena.'],
  go: ['Restore {name}', 'Restaurar {name}'],
  restoring: ['Restoring. Stay on this page until it has finished.', 'Restaurando. Quédate en esta página hasta que termine.'],
});

export interface Backup {
  ID: string;
  Time: number;
  Complete: boolean;
  Foreign?: boolean;
  Damaged?: boolean;
}

export interface BackupItem {
  ID?: string;
  Kind: 'cluster volume' | 'local volume' | 'bind mount' | 'image';
  Name: string;
  Node?: string;
  Error?: string;
  Vanished?: string;
  Copy: { Snapshot: string; Time: number; SizeBytes: number; Warning?: string };
}

export interface Restored {
  Name: string;
  Node: string;
  Time: number;
  Previous: string;
  Warning?: string;
}

/** The routes of backups give times in nanoseconds. */
export const formatDate = (time: number): string => formatTime(time / 1e9);

/** Reads from the target, unless `id` is undefined. It never returns the answer for an earlier `id`. */
function useTarget<T>(route: 'list' | 'show', id: string | undefined): { value?: T; error?: string } {
  const { engine } = useViewState().cluster;
  const [answers, setAnswers] = useState<Record<string, { value?: T; error?: string }>>({});
  useEffect(() => {
    if (id === undefined || answers[id]?.value) return;
    void engine.post<T>(`/panal/backups/${route}`, id ? { ID: id } : {})
      .then((value) => ({ value }), (error: unknown) => ({ error: error instanceof Error ? error.message : String(error) }))
      .then((answer) => setAnswers((known) => ({ ...known, [id]: answer })));
  }, [id]);
  return (id !== undefined && answers[id]) || {};
}

const texts = (...list: (string | false | undefined)[]) => list.filter((text): text is string => Boolean(text));
export const backupLabel = (backup: Backup) => texts(formatDate(backup.Time), !backup.Complete && msg('partial'), backup.Foreign && msg('foreign'), backup.Damaged && msg('damaged')).join(', ');
const itemKey = (item: BackupItem) => item.ID ?? `${item.Kind}/${item.Name}/${item.Node ?? ''}`;

function itemLabel(item: BackupItem): string {
  const name = item.Kind === 'local volume' && item.Node ? msg('onNode', { name: item.Name, node: item.Node }) : item.Name;
  return item.Vanished ? `${name} (${formatDate(item.Copy.Time)})` : name;
}

/** A name is easier to read in the command, but several items can share it. */
function selectionOf(item: BackupItem, items: BackupItem[]): { Name: string; Node?: string | undefined } {
  if (!items.some((other) => other !== item && other.Name === item.Name)) return { Name: item.Name };
  return item.ID ? { Name: item.ID } : { Name: item.Name, Node: item.Node };
}

const effectsOf = (item: BackupItem) => [
  msg('replaces', { name: item.Name, date: formatDate(item.Copy.Time), size: formatSize(item.Copy.SizeBytes) }),
  msg(item.Kind === 'cluster volume' ? 'keepsSnapshot' : 'keepsVolume', { name: item.Name }),
];

interface Props {
  title: string;
  isRestoring: boolean;
  setRestoring: (isRestoring: boolean) => void;
  onRestored: (result: Restored) => void;
  close: () => void;
}

export function RestoreForm({ title, isRestoring, setRestoring, onRestored, close }: Props) {
  const { engine } = useViewState().cluster;
  const [backupId, setBackupId] = useState('');
  const [chosenKey, setChosenKey] = useState('');
  const list = useTarget<Backup[]>('list', '');
  const backups = [...list.value ?? []].reverse();
  const backup = backups.find(({ ID }) => ID === backupId) ?? backups.find(({ Foreign }) => !Foreign) ?? backups[0];
  const manifest = useTarget<{ Items: BackupItem[] }>('show', backup?.ID);
  const items = manifest.value?.Items ?? [];
  const volumes = items.filter(({ Kind, Copy }) => (Kind === 'local volume' || Kind === 'cluster volume') && Copy.Snapshot);
  const item = volumes.find((volume) => itemKey(volume) === chosenKey);
  const selection = item ? selectionOf(item, items) : { Name: 'VOLUME' };

  const obstacle = list.error ?? manifest.error ?? ((list.value && !backup && msg('noBackups')) || (manifest.value && !volumes.length && msg('noVolumes')));
  const effects = texts(...item ? effectsOf(item) : [], !manifest.value && !obstacle && msg('loading'), isRestoring && msg('restoring'));
  const warnings = texts(obstacle, backup?.Foreign && msg('isForeign'), backup?.Damaged && msg('isDamaged'), item?.Vanished && msg('vanished'), item?.Error, item?.Copy.Warning);
  const command = texts('panal backup restore --volume', shellQuote(selection.Name), selection.Node && `--node ${shellQuote(selection.Node)}`, backup && `--at ${backup.ID}`).join(' ');
  const restore = () => {
    setRestoring(true);
    return refreshAfter(engine.post<Restored>('/panal/backups/restore-volume', { ID: backup?.ID, ...selection }).then(onRestored)).finally(() => setRestoring(false));
  };
  return (
    <ConfirmForm title={title} effects={effects} warnings={warnings} command={command} submitLabel={msg('go', { name: item?.Name })} isReady={Boolean(item)} canCancel={!isRestoring} execute={restore} close={close}>
      <label class="line">
        {msg('date')}
        <select class="field" value={backup?.ID} disabled={isRestoring} onChange={(event) => setBackupId(event.currentTarget.value)}>
          {backups.map((option) => <option key={option.ID} value={option.ID}>{backupLabel(option)}</option>)}
        </select>
      </label>
      <label class="line">
        {msg('volume')}
        <select class="field" value={item ? chosenKey : ''} disabled={isRestoring} onChange={(event) => setChosenKey(event.currentTarget.value)}>
          <option value="">{msg('choose')}</option>
          {volumes.map((option) => <option key={itemKey(option)} value={itemKey(option)}>{itemLabel(option)}</option>)}
        </select>
      </label>
    </ConfirmForm>
  );
}
