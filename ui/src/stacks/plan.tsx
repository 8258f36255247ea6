// What deploying the file will do, before it does: what is made, what changes and how, what stays.
import { speak } from '../text/messages';
import type { Draft, Planned, Variable } from './stack_api';

const say = speak({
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
  variables: ['Variables', 'Variables'],
  needed: ['required', 'obligatoria'],
});

const groups = ['stuck', 'create', 'update', 'remove', 'keep'] as const;
/** They start or stop tasks, and replace none. */
const calm = ['deploy.replicas', 'deploy.labels'];

function Item({ one, stack }: { one: Planned; stack: string }) {
  const name = one.name.startsWith(`${stack}_`) ? one.name.slice(stack.length + 1) : one.name;
  return (
    <li>
      <b>{name}</b> <span class="muted">{say(one.kind)}</span> {one.image && <code>{one.image}</code>}
      {one.changes?.map(({ field, before, after }) => (
        <div key={field}><code>{field}</code> {(before || after) && <span>{before || '0'} → {after || '0'}</span>}</div>
      ))}
    </li>
  );
}

export function Plan({ plan, stack, draft, change }: { plan: readonly Planned[]; stack: string; draft: Draft; change: (draft: Draft) => void }) {
  const replaces = plan.some(({ act, changes = [] }) => act === 'update' && changes.some(({ field }) => !calm.includes(field)));
  return (
    <>
      {groups.map((act) => {
        const all = plan.filter((one) => one.act === act);
        if (!all.length) return null;
        return (
          <section key={act}>
            <h3 class={act === 'stuck' || (act === 'remove' && draft.prune) ? 'bad' : ''}>{say(act)}</h3>
            {act === 'keep'
              ? <p class="muted">{all.map(({ name }) => (name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name)).join(', ')}</p>
              : <ul>{all.map((one) => <Item key={`${one.kind} ${one.name}`} one={one} stack={stack} />)}</ul>}
            {act === 'update' && replaces && <p class="muted">{say('turns')}</p>}
            {act === 'stuck' && <p>{say('newName')}</p>}
            {act === 'remove' && (
              <label class="tick">
                <input type="checkbox" checked={draft.prune} onChange={(event) => change({ ...draft, prune: event.currentTarget.checked })} />
                <span>{say('prune')} <span class="muted">{say(draft.prune ? 'removed' : 'stays')}</span></span>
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
      <h3>{say('variables')}</h3>
      {variables.map(({ name, fallback, missing, secret }) => {
        const field = {
          class: 'field', autocomplete: 'off', spellcheck: false, autocapitalize: 'off' as const, value: draft.values[name] ?? '', placeholder: fallback ?? say('needed'),
          'aria-invalid': missing, onInput: (event: { currentTarget: HTMLInputElement }) => set(name, event.currentTarget.value),
        };
        return <label key={name}><code class={missing ? 'bad' : ''}>{name}</code>{secret ? <input type="password" {...field} /> : <input {...field} />}</label>;
      })}
    </section>
  );
}
