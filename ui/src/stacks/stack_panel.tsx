// One stack: its file on one side, on the other what the file asks for and will do, and what runs.
import { useEffect, useRef, useState } from 'preact/hooks';
import { noticesOf } from '../cluster/notices';
import { stack as open } from '../app/router';
import { Command } from '../components/command';
import { Icon } from '../components/icon';
import { LoginTick, loginFlag } from '../components/login';
import { useDesk } from '../state/view_state';
import { tagOf } from '../state/events';
import { type ServiceRow, tallyOf } from '../state/rows';
import { quoted } from '../text/shell_quote';
import { speak } from '../text/messages';
import { type Draft, type Fault, type Line, type Look, deploy, drafts, emptyDraft, keepDraft, lookAt } from './stack_api';
import { Editor } from './editor';
import { Plan, Variables } from './plan';
import { Removal } from './removal';

const say = speak({
  create: ['New stack', 'Stack nuevo'],
  name: ['Name', 'Nombre'],
  badName: ['Use lowercase letters, digits, - and _, starting with a letter or digit.', 'Usa minúsculas, dígitos, - y _, empezando por una letra o un dígito.'],
  taken: ['{stack} already exists and will be updated.', '{stack} ya existe y se actualizará.'],
  noFile: ['The swarm does not store Compose files. To update this stack, paste or choose its file.', 'El swarm no guarda los archivos Compose. Para actualizar este stack, pega o elige su archivo.'],
  begin: ['Paste or choose a Compose file. You can review the changes before you deploy.', 'Pega o elige un archivo Compose. Podrás revisar los cambios antes de desplegar.'],
  place: ['Line {line}, column {column}', 'Línea {line}, columna {column}'],
  sameAgain: ['No changes, unless an image tag now points to a newer image.', 'No hay cambios, salvo que la etiqueta de una imagen apunte ahora a una más nueva.'],
  fillIn: ['These variables need a value: {names}.', 'Estas variables necesitan un valor: {names}.'],
  needsFiles: ['The web UI cannot read the other files that this file refers to. Deploy it from a terminal instead:', 'La interfaz no puede leer los otros archivos a los que este hace referencia. Despliégalo desde una terminal:'],
  same: ['Equivalent command', 'Comando equivalente'],
  doCreate: ['Deploy {stack}', 'Desplegar {stack}'],
  doUpdate: ['Update {stack}', 'Actualizar {stack}'],
  working: ['Deploying', 'Desplegando'],
  done: ['Deployed', 'Desplegado'],
  failed: ['The deployment failed. The steps listed above were completed.', 'El despliegue falló. Los pasos indicados arriba se completaron.'],
  running: ['Running', 'En ejecución'],
  remove: ['Remove the stack', 'Borrar el stack'],
  gone: ['Stack {stack} does not exist.', 'El stack {stack} no existe.'],
});

const settleMs = 300;
const fitting = /^[a-z0-9][a-z0-9_-]*$/;
/** While a name is missing, the file is looked at as if it had this one. */
const unnamed = 'new';

function useLook(stack: string, draft: Draft, turn: number): Look | null {
  const [look, setLook] = useState<Look | null>(null);
  const { text, values } = draft;
  useEffect(() => {
    let wanted = true;
    if (!text.trim()) {
      setLook(null);
      return undefined;
    }
    const fail = (error: unknown): Look => ({ variables: [], warnings: [], fault: { message: error instanceof Error ? error.message : String(error) } });
    const timer = setTimeout(() => void lookAt(stack, draft).catch(fail).then((found) => wanted && setLook(found)), settleMs);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [stack, text, values, turn]);
  return look;
}

/** "TAG=2 panal stack deploy ...": what is secret stands there by its name alone. */
function commandOf(stack: string, { file, values, prune, login }: Draft, { variables }: Pick<Look, 'variables'>): string {
  const given = variables.filter(({ name }) => values[name]).map(({ name, secret }) => `${name}=${secret ? '\u2026' : quoted(values[name] ?? '')}`);
  const flags = [prune && '--prune', login && loginFlag].filter(Boolean);
  return [...given, 'panal stack deploy --compose-file', quoted(file || 'compose.yaml'), ...flags, stack ? quoted(stack) : '\u2026'].join(' ');
}

function Running({ services }: { services: readonly ServiceRow[] }) {
  const { cluster } = useDesk();
  void cluster.beat.value;
  const notices = noticesOf(cluster);
  return (
    <section>
      <h3>{say('running')}</h3>
      <ul class="services">
        {services.map((service) => {
          const notice = notices.find(({ pick }) => pick.kind === 'service' && pick.id === service.id);
          return (
            <li key={service.id} class={`h${cluster.hue(service.id)}`}>
              <a class="service" href={`#/service/${encodeURIComponent(service.id)}`}>
                <Icon of="run" />
                <span class="cut">{service.name.replace(`${service.stack}_`, '')} <span class="muted">{tagOf(service.image)}</span></span>
                <span class="count">{tallyOf(service)}</span>
              </a>
              {notice && <p class={`small ${notice.level === 'calm' ? 'muted' : 'bad'}`}>{notice.title}. {notice.why('')}</p>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}

interface Props {
  stack: string;
  services: readonly ServiceRow[];
  taken: readonly string[];
  isGone: boolean;
  /** A new stack has got its name. */
  become: (stack: string) => void;
}

export function StackPanel({ stack, services, taken, isGone, become }: Props) {
  const [name, setName] = useState(stack);
  const [lines, setLines] = useState<readonly Line[]>([]);
  const [state, setState] = useState<'' | 'working' | 'done' | 'failed'>('');
  const [refusal, setRefusal] = useState<Fault | null>(null);
  const [removes, setRemoves] = useState(false);
  const [turn, setTurn] = useState(0);
  const toFault = useRef(() => {});
  const steps = useRef<HTMLDivElement>(null);
  const draft = drafts.value.get(stack) ?? emptyDraft;
  const look = useLook(name || unnamed, draft, turn);
  const isNamed = fitting.test(name);
  const change = (next: Draft) => {
    keepDraft(stack, next);
    setRefusal(null);
    if (state !== 'working') setState('');
  };
  const take = (text: string, file?: string) => {
    change({ ...draft, text, file: file ?? draft.file });
    const own = (file ?? '').replace(/\.\w+$/, '').toLowerCase();
    if (!name && fitting.test(own) && !own.includes('compose')) setName(own);
  };
  const start = async () => {
    setLines([]);
    setRefusal(null);
    setState('working');
    requestAnimationFrame(() => steps.current?.scrollIntoView({ block: 'nearest' }));
    const fault = await deploy(name, draft, (line) => setLines((before) => [...before, line]));
    setRefusal(fault);
    setState(fault ? 'failed' : 'done');
    setTurn(turn + 1);
    if (fault || stack) return;
    keepDraft('', null);
    keepDraft(name, draft);
    become(name);
  };

  // Its text stays at hand, for another stack or the same again.
  const leave = () => {
    if (!drafts.value.has('') && draft.text) keepDraft('', draft);
    keepDraft(stack, null);
    open.value = '';
  };

  const fault = refusal ?? look?.fault;
  const missing = look?.variables.filter((one) => one.missing).map((one) => one.name).join(', ');
  const isOld = taken.includes(name);
  const isReady = isNamed && look?.plan !== undefined && state !== 'working';
  const shownName = name || '\u2026';
  if (isGone) return <div class="stack-panel"><p class="muted">{say('gone', { stack })}</p></div>;
  return (
    <div class="stack-panel">
      <div class="heading">
        {stack ? <h1>{stack}</h1> : (
          <>
            <h1>{say('create')}</h1>
            <label>
              <span>{say('name')}</span>
              <input class="field" value={name} autocomplete="off" autocapitalize="off" spellcheck={false} aria-invalid={name !== '' && !isNamed} onInput={(event) => setName(event.currentTarget.value.trim())} />
            </label>
            {name && !isNamed && <span class="bad small">{say('badName')}</span>}
            {isOld && state === '' && <span class="muted small">{say('taken', { stack: name })}</span>}
          </>
        )}
      </div>
      <Editor text={draft.text} fault={draft.text ? fault : undefined} change={take} toFault={toFault} />
      <div class="beside">
        {draft.text && fault && (
          <p class="fault bad" role="alert">
            {fault.line && <button type="button" class="place" onClick={() => toFault.current()}>{say('place', { line: String(fault.line), column: String(fault.column ?? 1) })}</button>}
            <span>{!fault.line && missing ? say('fillIn', { names: missing }) : fault.message}</span>
          </p>
        )}
        {!draft.text.trim() && <p class="muted">{say(stack ? 'noFile' : 'begin')}</p>}
        {look && <Variables variables={look.variables} draft={draft} change={change} />}
        {look?.plan && <Plan plan={look.plan} stack={name || unnamed} draft={draft} change={change} />}
        {look?.plan?.every(({ act }) => act === 'keep') && <p>{say('sameAgain')}</p>}
        {look?.warnings.map((one) => <p key={one} class="small">{one}</p>)}
        {look && fault?.needs_files && <p>{say('needsFiles')}</p>}
        {look && (
          <section>
            {look.plan && <LoginTick value={draft.login} change={(login) => change({ ...draft, login })} />}
            {!fault?.needs_files && <span class="muted small">{say('same')}</span>}
            <Command line={commandOf(name, draft, look)} />
            <div class="buttons"><button type="button" class="button go" disabled={!isReady} onClick={() => void start()}>{say(isOld ? 'doUpdate' : 'doCreate', { stack: shownName })}</button></div>
          </section>
        )}
        {state && (
          <section class="steps" ref={steps} role="status">
            <h3>{say(state === 'failed' ? 'working' : state)}</h3>
            <ul>{lines.map(({ text, isWarning }, i) => <li key={i} class={isWarning ? 'bad' : ''}><code>{text}</code></li>)}</ul>
            {state === 'failed' && lines.length > 0 && <p class="muted">{say('failed')}</p>}
          </section>
        )}
        {services.length > 0 && <Running services={services} />}
        {stack && services.length > 0 && !removes && <p><button type="button" class="quiet inset" onClick={() => setRemoves(true)}>{say('remove')}</button></p>}
        {removes && <Removal stack={stack} services={services} close={() => setRemoves(false)} done={leave} />}
      </div>
    </div>
  );
}
