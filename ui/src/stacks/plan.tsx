// Shows what a deployment will create, update, remove and leave unchanged.
import { defineMessages } from '../text/messages';
import type { Draft, PlanEntry, Variable } from './stack_api';

const msg = defineMessages({
  create: ['Will be created', 'Se creará'],
  update: ['Will be updated', 'Se actualizará'],
  keep: ['Unchanged', 'Sin cambios'],
  remove: ['No longer in the file', 'Ya no está en el archivo'],
  stuck: ['Cannot be updated', 'No se puede actualizar'],
  service: ['service', 'servicio'],
  network: ['network', 'red'],
  secret: ['secret', 'secreto'],
  config: ['config', 'configuración'],
  turns: ['Changed services get a rolling update that replaces their tasks.', 'Los servicios modificados reciben una actualización gradual que reemplaza sus tareas.'],
  prune: ['Remove these services', 'Borrar estos servicios'],
  removed: ['Their tasks will stop.', 'Sus tareas se detendrán.'],
  stays: ['They will keep running.', 'Seguirán en ejecución.'],
  newName: ['The content of an existing config cannot be changed. Give the config a new name with "name:", and the services will switch to it.', 'El contenido de una configuración existente no se puede cambiar. Dale un nombre nuevo con "name:" y los servicios pasarán a usarla.'],
  restarts: ['{n} task will restart.|{n} tasks will restart.', 'Se reiniciará {n} tarea.|Se reiniciarán {n} tareas.'],
  runsJob: ['The job will run.', 'El trabajo se ejecutará.'],
  variables: ['Variables', 'Variables'],
  needed: ['required', 'obligatoria'],
});

const groups = ['stuck', 'create', 'update', 'remove', 'keep'] as const;
/** Changes to these fields do not replace tasks. */
const nonReplacingFields = ['deploy.replicas', 'deploy.labels'];

export function Item({ entry, stack }: { entry: PlanEntry; stack: string }) {
  const name = entry.name.startsWith(`${stack}_`) ? entry.name.slice(stack.length + 1) : entry.name;
  return (
    <li>
      <b>{name}</b> <span class="muted">{msg(entry.kind)}</span> {entry.image && <code>{entry.image}</code>}
      {entry.changes?.map(({ field, before, after, detail }) => (
        <div key={field}><code>{field}</code> {(before || after) ? <span>{before || '0'} → {after || '0'}</span> : detail}</div>
      ))}
      {Boolean(entry.restarts?.length) && <div class="muted">{msg('restarts', { n: entry.restarts?.length ?? 0 })}</div>}
      {entry.runs_job && <div class="muted">{msg('runsJob')}</div>}
      {entry.error && entry.act !== 'stuck' && <div class="bad">{entry.error}</div>}
    </li>
  );
}

export function Plan({ plan, stack, draft, change }: { plan: readonly PlanEntry[]; stack: string; draft: Draft; change: (draft: Draft) => void }) {
  const replaces = plan.some(({ act, changes = [] }) => act === 'update' && changes.some(({ field }) => !nonReplacingFields.includes(field)));
  return (
    <>
      {groups.map((act) => {
        const all = plan.filter((entry) => entry.act === act);
        if (!all.length) return null;
        return (
          <section key={act}>
            <h3 class={act === 'stuck' || (act === 'remove' && draft.prune) ? 'bad' : ''}>{msg(act)}</h3>
            {act === 'keep'
              ? <p class="muted">{all.map(({ name }) => (name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name)).join(', ')}</p>
              : <ul>{all.map((entry) => <Item key={`${entry.kind} ${entry.name}`} entry={entry} stack={stack} />)}</ul>}
            {act === 'update' && replaces && <p class="muted">{msg('turns')}</p>}
            {act === 'stuck' && <p>{msg('newName')}</p>}
            {act === 'remove' && (
              <label class="tick">
                <input type="checkbox" checked={draft.prune} onChange={(event) => change({ ...draft, prune: event.currentTarget.checked })} />
                <span>{msg('prune')} <span class="muted">{msg(draft.prune ? 'removed' : 'stays')}</span></span>
              </label>
            )}
          </section>
        );
      })}
    </>
  );
}

export function Variables({ variables, draft, change }: { variables: readonly Variable[]; draft: Draft; change: (draft: Draft) => void }) {
  if (!variables.length) return null;
  const set = (name: string, value: string) => change({ ...draft, values: { ...draft.values, [name]: value } });
  return (
    <section class="variables">
      <h3>{msg('variables')}</h3>
      {variables.map(({ name, fallback, missing, secret }) => {
        const field = {
          class: 'field', autocomplete: 'off', spellcheck: false, autocapitalize: 'off' as const, value: draft.values[name] ?? '', placeholder: fallback ?? msg('needed'),
          'aria-invalid': missing, onInput: (event: { currentTarget: HTMLInputElement }) => set(name, event.currentTarget.value),
        };
        return <label key={name}><code class={missing ? 'bad' : ''}>{name}</code>{secret ? <input type="password" {...field} /> : <input {...field} />}</label>;
      })}
    </section>
  );
}
