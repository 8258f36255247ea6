// Shows what a deployment will create, update, remove and leave unchanged, or what a revision has done.
import { Checkbox } from '../components/fields';
import { defineMessages } from '../text/messages';
import { formatSize } from '../text/sizes';
import type { DataChange, EditResult, PlanEntry } from './project_api';

const msg = defineMessages({
  create: ['Will be created', 'Se creará'],
  update: ['Will be updated', 'Se actualizará'],
  keep: ['Unchanged', 'Sin cambios'],
  remove: ['Will be removed', 'Se borrará'],
  stuck: ['Cannot be updated', 'No se puede actualizar'],
  created: ['Created', 'Creado'],
  changed: ['Changed', 'Modificado'],
  removed: ['Removed', 'Borrado'],
  service: ['service', 'servicio'],
  container: ['container', 'contenedor'],
  network: ['network', 'red'],
  secret: ['secret', 'secreto'],
  config: ['config', 'configuración'],
  volume: ['volume', 'volumen'],
  recreate: ['It will be replaced.', 'Se reemplazará.'],
  start: ['It will start.', 'Se iniciará.'],
  restart: ['It will restart.', 'Se reiniciará.'],
  guest: ['It is outside the project, and shares a namespace with one of its containers.', 'Está fuera del proyecto, y comparte un espacio de nombres con uno de sus contenedores.'],
  unset: ['(unset)', '(sin valor)'],
  noChanges: ['No changes.', 'No hay cambios.'],
  atHome: ['On {node}: {names}', 'En {node}: {names}'],
  inSwarm: ['In the swarm: {names}', 'En el swarm: {names}'],
  keepsData: ['Volumes and their data are kept.', 'Los volúmenes y sus datos se conservan.'],
  newName: ['The content of an existing config cannot be changed. Give the config a new name with "name:", and the services will switch to it.', 'El contenido de una configuración existente no se puede cambiar. Dale un nombre nuevo con "name:" y los servicios pasarán a usarla.'],
  restarts: ['{n} task will restart.|{n} tasks will restart.', 'Se reiniciará {n} tarea.|Se reiniciarán {n} tareas.'],
  runsJob: ['The job will run.', 'El trabajo se ejecutará.'],
  copy: ['Will be copied to a checkpoint', 'Se copiará a un punto de control'],
  'leave-out': ['Left out of the checkpoint', 'Queda fuera del punto de control'],
  return: ['Data that will return', 'Datos que se recuperarán'],
  atLeast: ['at least {size}', 'al menos {size}'],
  noCheckpoint: ['Deploy without a checkpoint', 'Desplegar sin punto de control'],
});

const groups = ['stuck', 'create', 'update', 'remove', 'keep'] as const;
const pastHeadings = { stuck: 'stuck', create: 'created', update: 'changed', remove: 'removed', keep: 'keep' } as const;

/** Containers have several kinds of update. */
const groupOf = ({ act }: PlanEntry) => groups.find((group) => group === act) ?? 'update';
const shortName = (name: string, project: string): string => (name.startsWith(`${project}_`) ? name.slice(project.length + 1) : name);

export function Item({ entry, project }: { entry: PlanEntry; project: string }) {
  const { act } = entry;
  return (
    <li>
      <b>{entry.guest ? entry.name : shortName(entry.name, project)}</b> <span class="muted">{msg(entry.kind)}</span> {entry.image && <code>{entry.image}</code>}
      {entry.changes?.map(({ field, before, after, detail }) => (
        <div key={field}><code>{field}</code> {before !== after ? <span>{before || msg('unset')} → {after || msg('unset')}</span> : detail}</div>
      ))}
      {(act === 'recreate' || act === 'start' || act === 'restart') && <div class="muted">{msg(act)}</div>}
      {entry.guest && <div class="muted">{msg('guest')}</div>}
      {Boolean(entry.restarts?.length) && <div class="muted">{msg('restarts', { n: entry.restarts?.length ?? 0 })}</div>}
      {entry.runs_job && <div class="muted">{msg('runsJob')}</div>}
      {entry.error && act !== 'stuck' && <div class="bad">{entry.error}</div>}
    </li>
  );
}

export function Plan({ plan, project, isPast = false }: { plan: readonly PlanEntry[]; project: string; isPast?: boolean }) {
  return (
    <>
      {groups.map((group) => {
        const all = plan.filter((entry) => groupOf(entry) === group);
        if (!all.length) return null;
        const isLoss = !isPast && group === 'remove';
        return (
          <section key={group} class="plan">
            <h3 class={group === 'stuck' || isLoss ? 'bad' : ''}>{msg(isPast ? pastHeadings[group] : group)}</h3>
            {group === 'keep'
              ? <p class="muted">{all.map(({ name }) => shortName(name, project)).join(', ')}</p>
              : <ul>{all.map((entry) => <Item key={`${entry.kind} ${entry.name} ${entry.act}`} entry={entry} project={project} />)}</ul>}
            {group === 'stuck' && <p>{msg('newName')}</p>}
            {isLoss && <p class="muted">{msg('keepsData')}</p>}
          </section>
        );
      })}
    </>
  );
}

function DataPlan({ changes }: { changes: readonly DataChange[] }) {
  return (
    <>
      {(['return', 'copy', 'leave-out'] as const).map((action) => {
        const all = changes.filter(({ Action }) => Action === action);
        const sizeOf = (bytes: number) => (action === 'leave-out' ? msg('atLeast', { size: formatSize(bytes) }) : formatSize(bytes));
        return all.length > 0 && (
          <section key={action} class="plan">
            <h3>{msg(action)}</h3>
            <ul>{all.map(({ Source, Size, Detail }) => <li key={Source}><code>{Source}</code> {Size > 0 && <span class="muted whole">{sizeOf(Size)}</span>}{Detail && <div class="muted">{Detail}</div>}</li>)}</ul>
          </section>
        );
      })}
    </>
  );
}

export const noCheckpointFlag = '--no-checkpoint';

export function NoCheckpoint({ value, change }: { value: boolean; change: (value: boolean) => void }) {
  return <Checkbox value={value} change={change}>{msg('noCheckpoint')}</Checkbox>;
}

export function Preview({ name, preview }: { name: string; preview: EditResult }) {
  const { Plan: plan = [], Places = [], Node, FileChanges = [], DataChanges = [], Warnings = [], Questions = [], Error: error } = preview;
  const namesOf = (isInSwarm: boolean) => Places.filter(({ InSwarm = false }) => InSwarm === isInSwarm).map(({ Service }) => Service).join(', ');
  const places = [namesOf(false) && msg('atHome', { node: Node, names: namesOf(false) }), namesOf(true) && msg('inSwarm', { names: namesOf(true) })];
  return (
    <>
      <Plan plan={plan} project={name} />
      <DataPlan changes={DataChanges} />
      {!error && !FileChanges.length && !DataChanges.length && plan.every(({ act }) => act === 'keep') && <p>{msg('noChanges')}</p>}
      <div class="muted small">{[...places, ...FileChanges].map((text) => text && <p key={text}>{text}</p>)}</div>
      {Warnings.map((text) => <p key={text} class="small">{text}</p>)}
      {Questions.map((text) => <p key={text} class="bad">{text}</p>)}
    </>
  );
}
