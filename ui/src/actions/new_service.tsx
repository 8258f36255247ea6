// The short form for a new service. The remaining settings are in a collapsed section below it.
import { draftOf } from '../form/draft';
import { MoreSettings } from '../form/form';
import { Count } from '../components/count';
import { isJob } from '../state/rows';
import { defineMessages } from '../text/messages';
import { LoginField } from './image_field';
import { maxConcurrentOf, modeName, modes } from './mode';
import { type Action, type Mode, maxReplicas, defaultServiceName } from './action';

const msg = defineMessages({
  image: ['Image', 'Imagen'],
  name: ['Name', 'Nombre'],
  port: ['Port', 'Puerto'],
  portHint: ['e.g. 8080:80', 'p. ej. 8080:80'],
  mode: ['Mode', 'Modo'],
  replicas: ['Replicas', 'Réplicas'],
  completions: ['Completions', 'Ejecuciones'],
  atOnce: ['Max concurrent', 'Máx. simultáneas'],
});

interface ActionFieldProps {
  action: Action;
  change: (action: Action) => void;
}

function ModeFields({ action, change }: ActionFieldProps) {
  const { mode = 'replicated', replicas = 1 } = action;
  const set = (overrides: Partial<Action>) => change({ ...action, ...overrides });
  const choose = (next: Mode) => set({
    mode: next, replicas: isJob(next) ? Math.max(1, replicas) : replicas, ...(action.draft && { draft: { ...action.draft, isJob: isJob(next) } }),
  });
  return (
    <>
      <div class="entry">
        <label for="mode">{msg('mode')}</label>
        <select id="mode" class="field" value={mode} onChange={(event) => choose(event.currentTarget.value as Mode)}>
          {modes.map((item) => <option key={item} value={item}>{modeName(item)}</option>)}
        </select>
      </div>
      {mode === 'replicated' && <Count id="replicas" label={msg('replicas')} value={replicas} max={maxReplicas} change={(n) => set({ replicas: n })} />}
      {mode === 'replicated-job' && (
        <>
          <Count id="replicas" label={msg('completions')} value={replicas} min={1} max={maxReplicas} change={(n) => set({ replicas: n })} />
          <Count id="at-once" label={msg('atOnce')} value={maxConcurrentOf(action)} min={1} max={replicas} change={(maxConcurrent) => set({ maxConcurrent })} />
        </>
      )}
    </>
  );
}

export function NewService({ action, change }: ActionFieldProps) {
  const text = (key: 'image' | 'name' | 'port', hint = '') => (
    <div class="entry">
      <label for={`new-${key}`}>{msg(key)}</label>
      <input
        id={`new-${key}`} class="field" spellcheck={false} autocomplete="off" autocapitalize="off" placeholder={hint} value={action[key] ?? ''}
        onInput={(event) => {
          const value = event.currentTarget.value.trim();
          // The name is derived from the image until the user edits it.
          const isNameDerived = key === 'image' && (action.name ?? '') === defaultServiceName(action.image ?? '');
          change({ ...action, [key]: value, ...(isNameDerived && { name: defaultServiceName(value) }) });
        }}
      />
    </div>
  );
  return (
    <>
      {text('image', 'nginx:1.27')}{text('name')}<ModeFields action={action} change={change} />{text('port', msg('portHint'))}
      <LoginField action={action} change={change} />
      <MoreSettings draft={action.draft ?? { ...draftOf(), isJob: isJob(action.mode) }} change={(draft) => change({ ...action, draft })} />
    </>
  );
}
