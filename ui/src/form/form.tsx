// The service settings form. Each collapsed section shows a summary of its values.
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { type Draft, type SectionName, type Values, changedSections, validateDraft, sectionsOf } from './draft';
import { FieldErrors } from './fields';
import { groups } from './groups';
import { allOf, keyOf } from './pairs';
import { describeError, sectionTitle } from './messages';

const msg = defineMessages({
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

/** Returns the one-line summary of a section. */
function summarize(name: SectionName, values: Values, networkName: (id: string) => string): string {
  const { resources, updates, restart } = values;
  switch (name) {
    case 'command': return values.command;
    case 'ports': return values.ports.map((port) => port.published || port.target).filter(Boolean).join(', ');
    case 'environment': return allOf(values.environment).map(keyOf).join(', ');
    case 'labels': return allOf(values.labels).map(keyOf).join(', ');
    case 'mounts': return values.mounts.map((mount) => mount.target).filter(Boolean).join(', ');
    case 'networks': return values.networks.map(networkName).join(', ');
    case 'secrets': case 'configs': return values[name].map((item) => item.name).filter(Boolean).join(', ');
    case 'resources': return [resources.limitCpus, resources.limitMemory].filter(Boolean).join(', ') || msg('noLimit');
    case 'placement': return values.placement.trim().split('\n').join(', ') || msg('anyNode');
    case 'updates': return updates.parallelism === '0' ? msg('atOnce') : msg('atATime', { n: Number(updates.parallelism) || 1 });
    case 'restart': return msg(conditions[restart.condition] ?? 'any');
  }
}

export interface FormProps {
  draft: Draft;
  change: (draft: Draft) => void;
}

function Group({ name, draft, change, hasError }: FormProps & { name: SectionName; hasError: boolean }) {
  const { cluster } = useViewState();
  const networkName = (id: string) => cluster.networks.value.find((item) => item.id === id)?.name ?? id;
  const Fields = groups[name] as (editing: { value: unknown; change: (value: unknown) => void }) => preact.JSX.Element;
  const isChanged = changedSections(draft).includes(name);
  const summary = summarize(name, draft.values, networkName) || msg('none');
  return (
    <details class="group" data-group={name}>
      <summary>
        <span>{sectionTitle(name)}</span>
        <span class={`cut small ${hasError ? 'bad' : isChanged ? 'marked' : 'muted'}`} title={summary}>{hasError ? msg('look') : summary}</span>
        {isChanged && <span class="hidden">{msg('changed')}</span>}
      </summary>
      <div class="form-fields"><Fields value={draft.values[name]} change={(value) => change({ ...draft, values: { ...draft.values, [name]: value } })} /></div>
    </details>
  );
}

/** Enter must not submit the form by accident, because saving can replace every task. */
const preventSubmitOnEnter = (event: KeyboardEvent): void => {
  if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault();
};

export function Form({ draft, change }: FormProps) {
  const errors = validateDraft(draft);
  const sections = draft.concurrentChanges?.map((name) => (name ? sectionTitle(name) : msg('rest'))).join(', ');
  return (
    <FieldErrors.Provider value={new Map(errors.map((error) => [error.field, describeError(error)]))}>
      {sections && <p class="bad" role="status">{msg('meanwhile', { parts: sections })}</p>}
      <div class="groups" onKeyDown={preventSubmitOnEnter}>
        {sectionsOf(draft).map((name) => <Group key={name} name={name} draft={draft} change={change} hasError={errors.some(({ field }) => field.split('.')[0] === name)} />)}
      </div>
    </FieldErrors.Provider>
  );
}

/** The collapsed settings below the short form for a new service. */
export function MoreSettings(props: FormProps) {
  return (
    <details class="more-settings">
      <summary>{msg('more')}</summary>
      <Form {...props} />
    </details>
  );
}
