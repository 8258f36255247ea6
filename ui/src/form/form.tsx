// A service's other settings, by group. A closed one says in a few words what is in it.
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';
import { type Draft, type PartName, type Values, changedParts, faultsOf, partsOf } from './draft';
import { Faults } from './fields';
import { groups } from './groups';
import { allOf, keyOf } from './pairs';
import { faultInWords, partName } from './messages';

const say = speak({
  more: ['More settings', 'Más opciones'],
  none: ['none', 'ninguno'],
  look: ['check this section', 'revisa esta sección'],
  changed: ['changed', 'modificado'],
  noLimit: ['no limit', 'sin límite'],
  anyNode: ['any node', 'cualquier nodo'],
  atATime: ['{n} at a time', 'de a {n}'],
  atOnce: ['all at once', 'todas a la vez'],
  any: ['always', 'siempre'],
  onFailure: ['on failure', 'si falla'],
  never: ['never', 'nunca'],
  meanwhile: ['Another user changed these settings while you were editing: {parts}. Your edits are kept; review them before you save.', 'Otro usuario cambió esto mientras editabas: {parts}. Tus cambios se conservan; revísalos antes de guardar.'],
  rest: ['image, replicas or other settings', 'imagen, réplicas u otras opciones'],
});

const conditions: Record<string, 'any' | 'onFailure' | 'never'> = { 'any': 'any', 'on-failure': 'onFailure', 'none': 'never' };

/** What a group has in it, as far as a line's end holds it. */
function briefOf(name: PartName, values: Values, networkName: (id: string) => string): string {
  const { resources, updates, restart } = values;
  switch (name) {
    case 'command': return values.command;
    case 'ports': return values.ports.map((port) => port.published || port.target).filter(Boolean).join(', ');
    case 'environment': return allOf(values.environment).map(keyOf).join(', ');
    case 'labels': return allOf(values.labels).map(keyOf).join(', ');
    case 'mounts': return values.mounts.map((mount) => mount.target).filter(Boolean).join(', ');
    case 'networks': return values.networks.map(networkName).join(', ');
    case 'secrets': case 'configs': return values[name].map((one) => one.name).filter(Boolean).join(', ');
    case 'resources': return [resources.limitCpus, resources.limitMemory].filter(Boolean).join(', ') || say('noLimit');
    case 'placement': return values.placement.trim().split('\n').join(', ') || say('anyNode');
    case 'updates': return updates.parallelism === '0' ? say('atOnce') : say('atATime', { n: Number(updates.parallelism) || 1 });
    case 'restart': return say(conditions[restart.condition] ?? 'any');
  }
}

export interface Filling {
  draft: Draft;
  change: (draft: Draft) => void;
}

function Group({ name, draft, change, isFaulty }: Filling & { name: PartName; isFaulty: boolean }) {
  const { cluster } = useDesk();
  const networkName = (id: string) => cluster.networks.value.find((one) => one.id === id)?.name ?? id;
  const Fields = groups[name] as (editing: { value: unknown; change: (value: unknown) => void }) => preact.JSX.Element;
  const isChanged = changedParts(draft).includes(name);
  const brief = briefOf(name, draft.values, networkName) || say('none');
  return (
    <details class="group" data-group={name}>
      <summary>
        <span>{partName(name)}</span>
        <span class={`cut small ${isFaulty ? 'bad' : isChanged ? 'marked' : 'muted'}`} title={brief}>{isFaulty ? say('look') : brief}</span>
        {isChanged && <span class="hidden">{say('changed')}</span>}
      </summary>
      <div class="form-fields"><Fields value={draft.values[name]} change={(value) => change({ ...draft, values: { ...draft.values, [name]: value } })} /></div>
    </details>
  );
}

/** Enter ends a field here, not the whole form: too much hangs on it. */
const holdEnter = (event: KeyboardEvent): void => {
  if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault();
};

export function Form({ draft, change }: Filling) {
  const faults = faultsOf(draft);
  const parts = draft.meanwhile?.map((name) => (name ? partName(name) : say('rest'))).join(', ');
  return (
    <Faults.Provider value={new Map(faults.map((fault) => [fault.field, faultInWords(fault)]))}>
      {parts && <p class="bad" role="status">{say('meanwhile', { parts })}</p>}
      <div class="groups" onKeyDown={holdEnter}>
        {partsOf(draft).map((name) => <Group key={name} name={name} draft={draft} change={change} isFaulty={faults.some(({ field }) => field.split('.')[0] === name)} />)}
      </div>
    </Faults.Provider>
  );
}

/** Below the short form of a new service. */
export function MoreSettings(filling: Filling) {
  return (
    <details class="more-settings">
      <summary>{say('more')}</summary>
      <Form {...filling} />
    </details>
  );
}
