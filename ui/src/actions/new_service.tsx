// The short form of a new service; its other settings stand below, once somebody wants them.
import { draftOf } from '../form/draft';
import { MoreSettings } from '../form/form';
import { Count } from '../components/count';
import { isJob } from '../state/rows';
import { speak } from '../text/messages';
import { Login } from './image_field';
import { type Mode, atOnceOf, modeName, modes } from './mode';
import { type Question, mostReplicas, nameOf } from './action';

const say = speak({
  image: ['Image', 'Imagen'],
  name: ['Name', 'Nombre'],
  port: ['Port', 'Puerto'],
  portHint: ['e.g. 8080:80', 'p. ej. 8080:80'],
  mode: ['Mode', 'Modo'],
  replicas: ['Replicas', 'Réplicas'],
  completions: ['Completions', 'Ejecuciones'],
  atOnce: ['Max concurrent', 'Máx. simultáneas'],
});

interface Asking {
  question: Question;
  change: (question: Question) => void;
}

function HowMany({ question, change }: Asking) {
  const { mode = 'replicated', replicas = 1 } = question;
  const set = (more: Partial<Question>) => change({ ...question, ...more });
  const choose = (next: Mode) => set({
    mode: next, replicas: isJob(next) ? Math.max(1, replicas) : replicas, ...(question.draft && { draft: { ...question.draft, isJob: isJob(next) } }),
  });
  return (
    <>
      <div class="entry">
        <label for="mode">{say('mode')}</label>
        <select id="mode" class="field" value={mode} onChange={(event) => choose(event.currentTarget.value as Mode)}>
          {modes.map((one) => <option key={one} value={one}>{modeName(one)}</option>)}
        </select>
      </div>
      {mode === 'replicated' && <Count id="replicas" label={say('replicas')} value={replicas} most={mostReplicas} change={(n) => set({ replicas: n })} />}
      {mode === 'replicated-job' && (
        <>
          <Count id="replicas" label={say('completions')} value={replicas} least={1} most={mostReplicas} change={(n) => set({ replicas: n })} />
          <Count id="at-once" label={say('atOnce')} value={atOnceOf(question)} least={1} most={replicas} change={(atOnce) => set({ atOnce })} />
        </>
      )}
    </>
  );
}

export function NewService({ question, change }: Asking) {
  const text = (key: 'image' | 'name' | 'port', hint = '') => (
    <div class="entry">
      <label for={`new-${key}`}>{say(key)}</label>
      <input
        id={`new-${key}`} class="field" spellcheck={false} autocomplete="off" autocapitalize="off" placeholder={hint} value={question[key] ?? ''}
        onInput={(event) => {
          const value = event.currentTarget.value.trim();
          // The name follows the image until somebody writes one.
          const follows = key === 'image' && (question.name ?? '') === nameOf(question.image ?? '');
          change({ ...question, [key]: value, ...(follows && { name: nameOf(value) }) });
        }}
      />
    </div>
  );
  return (
    <>
      {text('image', 'nginx:1.27')}{text('name')}<HowMany question={question} change={change} />{text('port', say('portHint'))}
      <Login question={question} change={change} />
      <MoreSettings draft={question.draft ?? { ...draftOf(), isJob: isJob(question.mode) }} change={(draft) => change({ ...question, draft })} />
    </>
  );
}
