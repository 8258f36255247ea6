// The panel for one stack: the editor, and next to it the variables, the plan and the running services.
import { useEffect, useRef, useState } from 'preact/hooks';
import { NoticeDetail } from '../cluster/health_summary';
import { noticesOf } from '../cluster/notices';
import { stack as open } from '../app/router';
import { Command } from '../components/command';
import { Icon } from '../components/icon';
import { LoginCheckbox, loginFlag } from '../components/login';
import { useViewState } from '../state/view_state';
import { tagOf } from '../state/events';
import { type ServiceRow, formatTaskCount } from '../state/rows';
import { shellQuote } from '../text/shell_quote';
import { defineMessages } from '../text/messages';
import { type Draft, type StackPreview, deploy, drafts, emptyDraft, saveDraft, previewStack } from './stack_api';
import { Editor } from './editor';
import { ExportNotes, OpenStack } from './export';
import { History } from './history';
import { Plan, Variables } from './plan';
import { Progress, useOperation } from './progress';
import { Removal } from './removal';

const msg = defineMessages({
  create: ['New stack', 'Stack nuevo'],
  name: ['Name', 'Nombre'],
  badName: ['Use lowercase letters, digits, - and _, starting with a letter or digit.', 'Usa minúsculas, dígitos, - y _, empezando por una letra o un dígito.'],
  taken: ['{stack} already exists and will be updated.', '{stack} ya existe y se actualizará.'],
  noFile: ['The swarm does not store Compose files. To update this stack, open it in the editor, or paste or choose its file.', 'El swarm no guarda los archivos Compose. Para actualizar este stack, ábrelo en el editor, o pega o elige su archivo.'],
  begin: ['Paste or choose a Compose file. You can review the changes before you deploy.', 'Pega o elige un archivo Compose. Podrás revisar los cambios antes de desplegar.'],
  place: ['Line {line}, column {column}', 'Línea {line}, columna {column}'],
  sameAgain: ['No changes, unless an image tag now points to a newer image.', 'No hay cambios, salvo que la etiqueta de una imagen apunte ahora a una más nueva.'],
  fillIn: ['These variables need a value: {names}.', 'Estas variables necesitan un valor: {names}.'],
  needsFiles: ['The web UI cannot read the other files that this file refers to. Deploy it from a terminal instead:', 'La interfaz no puede leer los otros archivos a los que este hace referencia. Despliégalo desde una terminal:'],
  same: ['Equivalent command', 'Comando equivalente'],
  doCreate: ['Deploy {stack}', 'Desplegar {stack}'],
  doUpdate: ['Update {stack}', 'Actualizar {stack}'],
  running: ['Running', 'En ejecución'],
  remove: ['Remove the stack', 'Borrar el stack'],
  gone: ['Stack {stack} does not exist.', 'El stack {stack} no existe.'],
});

const debounceMs = 300;
const validName = /^[a-z0-9][a-z0-9_-]*$/;
/** The preview uses this name until the user enters one. */
const placeholderName = 'new';

function usePreview(stack: string, draft: Draft, deployCount: number): StackPreview | null {
  const [preview, setPreview] = useState<StackPreview | null>(null);
  const { text, values } = draft;
  useEffect(() => {
    let isCurrent = true;
    if (!text.trim()) {
      setPreview(null);
      return undefined;
    }
    const fail = (error: unknown): StackPreview => ({ variables: [], warnings: [], fault: { message: error instanceof Error ? error.message : String(error) } });
    const timer = setTimeout(() => void previewStack(stack, draft).catch(fail).then((found) => isCurrent && setPreview(found)), debounceMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [stack, text, values, deployCount]);
  return preview;
}

/** Returns the equivalent command, such as "TAG=2 panal stack deploy ...". The values of secrets are hidden. */
function commandOf(stack: string, { file, values, prune, login }: Draft, { variables }: Pick<StackPreview, 'variables'>): string {
  const assignments = variables.filter(({ name }) => values[name]).map(({ name, secret }) => `${name}=${secret ? '\u2026' : shellQuote(values[name] ?? '')}`);
  const flags = [prune && '--prune', login && loginFlag].filter(Boolean);
  return [...assignments, 'panal stack deploy --atomic --compose-file', shellQuote(file || 'compose.yaml'), ...flags, stack ? shellQuote(stack) : '\u2026'].join(' ');
}

function Running({ services }: { services: readonly ServiceRow[] }) {
  const { cluster } = useViewState();
  void cluster.cardsVersion.value;
  const notices = noticesOf(cluster);
  return (
    <section>
      <h3>{msg('running')}</h3>
      <ul class="services">
        {services.map((service) => {
          const notice = notices.find(({ selection }) => selection.kind === 'service' && selection.id === service.id);
          return (
            <li key={service.id} class={`h${cluster.hue(service.id)}`}>
              <a class="service" href={`#/service/${encodeURIComponent(service.id)}`}>
                <Icon of="run" />
                <span class="cut">{service.name.replace(`${service.stack}_`, '')} <span class="muted">{tagOf(service.image)}</span></span>
                <span class="count">{formatTaskCount(service)}</span>
              </a>
              {notice && <p class={`small ${notice.level === 'info' ? 'muted' : 'bad'}`}>{notice.title}. <NoticeDetail notice={notice} /></p>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

/** The panel for a user who may not deploy. */
export function ReadOnlyStackPanel({ stack, services }: Pick<Props, 'stack' | 'services'>) {
  if (!services.length) return null;
  return (
    <div class="stack-panel is-read-only">
      <div class="heading"><h1>{stack}</h1></div>
      <div class="beside"><Running services={services} /><History stack={stack} /></div>
    </div>
  );
}

interface Props {
  stack: string;
  services: readonly ServiceRow[];
  existingNames: readonly string[];
  isGone: boolean;
  /** Called when a new stack has been deployed. */
  onCreated: (stack: string) => void;
}

export function StackPanel({ stack, services, existingNames, isGone, onCreated }: Props) {
  const [name, setName] = useState(stack);
  const { operation, isWorking, run, clear } = useOperation();
  const [isRemoving, setRemoving] = useState(false);
  const [deployCount, setDeployCount] = useState(0);
  const jumpToError = useRef(() => {});
  const draft = drafts.value.get(stack) ?? emptyDraft;
  const preview = usePreview(name || placeholderName, draft, deployCount);
  const isNamed = validName.test(name);
  const change = (next: Draft) => {
    saveDraft(stack, next);
    if (!isWorking) clear();
  };
  const onTextChange = (text: string, file?: string) => {
    change({ ...draft, text, file: file ?? draft.file, exported: file || !text.trim() ? undefined : draft.exported });
    const baseName = (file ?? '').replace(/\.\w+$/, '').toLowerCase();
    if (!name && validName.test(baseName) && !baseName.includes('compose')) setName(baseName);
  };
  const start = async () => {
    const problem = await run((onLine) => deploy(name, draft, onLine));
    setDeployCount(deployCount + 1);
    const latest = drafts.peek().get(stack);
    if (!problem && latest?.exported) saveDraft(stack, { ...latest, exported: undefined });
    if (problem || stack) return;
    saveDraft('', null);
    saveDraft(name, draft);
    onCreated(name);
  };

  // Keep the removed stack's text as the draft of a new stack.
  const onRemoved = () => {
    if (!drafts.value.has('') && draft.text) saveDraft('', { ...draft, exported: undefined });
    saveDraft(stack, null);
    open.value = '';
  };

  const problem = preview?.fault;
  const missing = preview?.variables.filter((item) => item.missing).map((item) => item.name).join(', ');
  const exists = existingNames.includes(name);
  const isReady = isNamed && preview?.plan?.every(({ act, error }) => !error || act === 'stuck') === true && !isWorking;
  const shownName = name || '\u2026';
  if (isGone) return <div class="stack-panel"><p class="muted">{msg('gone', { stack })}</p></div>;
  return (
    <div class="stack-panel">
      <div class="heading">
        {stack ? <h1>{stack}</h1> : (
          <>
            <h1>{msg('create')}</h1>
            <label>
              <span>{msg('name')}</span>
              <input class="field" value={name} autocomplete="off" autocapitalize="off" spellcheck={false} aria-invalid={name !== '' && !isNamed} onInput={(event) => setName(event.currentTarget.value.trim())} />
            </label>
            {name && !isNamed && <span class="bad small">{msg('badName')}</span>}
            {exists && !operation && <span class="muted small">{msg('taken', { stack: name })}</span>}
          </>
        )}
        {services.length > 0 && !isWorking && <OpenStack stack={stack} change={change} />}
      </div>
      <Editor text={draft.text} fault={draft.text ? problem : undefined} change={onTextChange} jumpToError={jumpToError} />
      <div class="beside">
        {draft.text && problem && (
          <p class="fault bad" role="alert">
            {problem.line && <button type="button" class="place" onClick={() => jumpToError.current()}>{msg('place', { line: String(problem.line), column: String(problem.column ?? 1) })}</button>}
            <span>{!problem.line && missing ? msg('fillIn', { names: missing }) : problem.message}</span>
          </p>
        )}
        {!draft.text.trim() && <p class="muted">{msg(stack ? 'noFile' : 'begin')}</p>}
        {draft.exported && <ExportNotes stack={stack} exported={draft.exported} />}
        {preview && <Variables variables={preview.variables} draft={draft} change={change} />}
        {preview?.plan && <Plan plan={preview.plan} stack={name || placeholderName} draft={draft} change={change} />}
        {preview?.plan?.every(({ act }) => act === 'keep') && <p>{msg('sameAgain')}</p>}
        {preview?.warnings.map((item) => <p key={item} class="small">{item}</p>)}
        {preview && problem?.needs_files && <p>{msg('needsFiles')}</p>}
        {preview && (
          <section>
            {preview.plan && <LoginCheckbox value={draft.login} change={(login) => change({ ...draft, login })} />}
            {!problem?.needs_files && <span class="muted small">{msg('same')}</span>}
            <Command line={commandOf(name, draft, preview)} />
            <div class="buttons"><button type="button" class="button go" disabled={!isReady} onClick={() => void start()}>{msg(exists ? 'doUpdate' : 'doCreate', { stack: shownName })}</button></div>
          </section>
        )}
        {operation && <Progress kind="deployment" operation={operation} />}
        {services.length > 0 && <Running services={services} />}
        {stack && services.length > 0 && <History stack={stack} />}
        {stack && services.length > 0 && !isRemoving && <p><button type="button" class="quiet inset" onClick={() => setRemoving(true)}>{msg('remove')}</button></p>}
        {isRemoving && <Removal stack={stack} services={services} close={() => setRemoving(false)} done={onRemoved} />}
      </div>
    </div>
  );
}
