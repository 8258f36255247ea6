// Edits a project's files and variables, previews what they change, and deploys them.
import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { messageOf } from '../api/client';
import { token } from '../api/session';
import { Command } from '../components/command';
import { LoginCheckbox, loginFlag } from '../components/login';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { shellQuote } from '../text/shell_quote';
import { type Draft, defaultFileName, editOf, emptyDraft, filesOf, mentionedVariables, withFiles, withUploads } from './draft';
import { Files, type Position } from './files';
import { deploy, deployWithCredentials, isBusy } from './operations';
import { NoCheckpoint, Preview, noCheckpointFlag } from './plan';
import { type Edit, type EditResult, InterruptedError, type Source, type SourceFile, type Target, call } from './project_api';

const msg = defineMessages({
  begin: ['Paste a Compose file, or drop it here with its other files. You can review the changes before you deploy.', 'Pega un archivo Compose, o suéltalo aquí con sus otros archivos. Podrás revisar los cambios antes de desplegar.'],
  needsName: ['Enter a name to see what will be deployed.', 'Escribe un nombre para ver qué se desplegará.'],
  checking: ['Checking the changes…', 'Comprobando los cambios…'],
  place: ['{file}, line {line}, column {column}', '{file}, línea {line}, columna {column}'],
  fillIn: ['These variables need a value: {names}.', 'Estas variables necesitan un valor: {names}.'],
  variables: ['Variables', 'Variables'],
  needed: ['required', 'obligatoria'],
  undone: ['If the deployment fails, it is undone.', 'Si el despliegue falla, se deshace.'],
  same: ['Equivalent command', 'Comando equivalente'],
  discard: ['Discard the edits', 'Descartar los cambios'],
  go: ['Deploy {name}', 'Desplegar {name}'],
});

const debounceMs = 500;
const retryMs = 3000;

/** By the project's name, with '' for a new one. They may hold passwords, so they stay in memory, and end with the login. */
const drafts = signal<ReadonlyMap<string, Draft>>(new Map());
token.subscribe(() => { drafts.value = new Map(); });

export const hasDraft = (key: string): boolean => Boolean(drafts.value.get(key)?.files.length);

export function saveDraft(key: string, draft: Draft | null): void {
  const all = new Map(drafts.value);
  if (draft) all.set(key, draft);
  else all.delete(key);
  drafts.value = all;
}

/** The latest result stays on the page while the next one is awaited. */
function usePreview(target: Target, edit: Edit, isEnabled: boolean): { preview: EditResult; isCurrent: boolean } {
  const { engine } = useViewState().cluster;
  const request = isEnabled ? JSON.stringify([target, edit]) : '';
  const [latest, setLatest] = useState<{ request: string; preview: EditResult }>({ request: '', preview: {} });
  useEffect(() => {
    if (!request) return setLatest((before) => ({ ...before, request }));
    const controller = new AbortController();
    const load = async () => {
      const preview = await call<EditResult>(engine, target, 'preview', edit, { signal: controller.signal }).catch((error: unknown) => {
        // fetch() reports a failure of the network as a TypeError.
        if (!controller.signal.aborted && (error instanceof TypeError || error instanceof InterruptedError)) timer = setTimeout(() => void load(), retryMs);
        return { Error: messageOf(error) };
      });
      if (!controller.signal.aborted) setLatest({ request, preview });
    };
    let timer = setTimeout(() => void load(), debounceMs);
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [request]);
  return { preview: latest.preview, isCurrent: isEnabled && latest.request === request };
}

const looksSecret = (name: string): boolean => /pass|secret|token|key/i.test(name);

function commandOf({ Name }: Target, { Variables = {}, RemovedVariables = [], Swarm, NoCheckpoint: skipsCheckpoint }: Edit, node: string, sendsCredentials: boolean): string {
  const assignments = Object.entries(Variables).map(([name, value]) => `${name}=${looksSecret(name) ? '\u2026' : shellQuote(value)}`);
  const project = `-p ${Name ? shellQuote(Name) : '\u2026'}`;
  if (sendsCredentials) return [...assignments, `panal stack deploy --atomic --prune ${loginFlag} -c ${defaultFileName}`, shellQuote(Name)].join(' ');
  if (Swarm) return [...assignments, 'panal deploy --swarm', project].join(' ');
  const flags = [...(node ? [`--node ${shellQuote(node)}`] : []), ...(skipsCheckpoint ? [noCheckpointFlag] : [])];
  return ['panal deploy', project, ...flags, ...assignments.map((text) => `--env ${text}`), ...RemovedVariables.map((name) => `--env-rm ${name}`)].join(' ');
}

function VariableFields({ source, draft, missing, change }: { source: Source; draft: Draft; missing: readonly string[]; change: (draft: Draft) => void }) {
  const files = filesOf(source, draft);
  const values = { ...source.Variables, ...draft.variables };
  const defaults = mentionedVariables(files);
  const envFileOf = new Map(files.filter(({ Name }) => Name === '.env' || Name === 'stack.env')
    .flatMap(({ Name, Text = '' }) => [...Text.matchAll(/^\s*(?:export\s+)?(\w+)=/gm)].map(([, name]) => [name, Name] as const)));
  const names = [...new Set([...defaults.keys(), ...missing, ...Object.keys(values)])].sort();
  if (!names.length) return null;
  return (
    <section class="variables">
      <h3>{msg('variables')}</h3>
      {names.map((name) => {
        const isMissing = missing.includes(name);
        const field = {
          class: 'field', autocomplete: 'off', spellcheck: false, autocapitalize: 'off' as const, value: values[name] ?? '', 'aria-invalid': isMissing,
          placeholder: isMissing ? msg('needed') : envFileOf.get(name) ?? defaults.get(name),
          // A value in the field would not reach the services that name the file under env_file.
          readOnly: envFileOf.has(name) && values[name] === undefined && !isMissing,
          onInput: (event: { currentTarget: HTMLInputElement }) => change({ ...draft, variables: { ...draft.variables, [name]: event.currentTarget.value } }),
        };
        return <label key={name}><code class={isMissing ? 'bad' : ''}>{name}</code>{looksSecret(name) ? <input type="password" {...field} /> : <input {...field} />}</label>;
      })}
    </section>
  );
}

interface Props {
  /** Its name is empty until the user has entered a valid one. */
  target: Target;
  source: Source;
  isNew?: boolean;
  /** The project has no home. */
  isSwarm: boolean;
  onUpload?: (files: readonly SourceFile[]) => void;
  onDeployed: (draft: Draft) => void;
  /** Shown above the preview. */
  children?: ComponentChildren;
}

export function SourceEditor({ target, source, isNew = false, isSwarm, onUpload, onDeployed, children }: Props) {
  const { cluster } = useViewState();
  const key = isNew ? '' : target.Name;
  const draft = drafts.value.get(key) ?? emptyDraft;
  const latestDraft = useRef(draft);
  latestDraft.current = draft;
  const [jump, setJump] = useState<Position>();
  const [wantsCredentials, setWantsCredentials] = useState(false);
  const [skipsCheckpoint, setSkipsCheckpoint] = useState(false);
  const files = filesOf(source, draft);
  const canSendCredentials = isSwarm && files.length === 1;
  const sendsCredentials = wantsCredentials && canSendCredentials;
  const edit = { ...editOf(source, draft), Swarm: isSwarm, New: isNew, ...(skipsCheckpoint && { NoCheckpoint: true }) };
  const hasContent = files.some(({ Text, Base64 }) => Base64 ?? Text?.trim());
  const isWorking = isBusy(target.Name);
  const { preview, isCurrent } = usePreview(target, edit, hasContent && target.Name !== '' && !isWorking);
  const { Error: error, File: file = '', Line: line, Column: column = 1, MissingVariables: missing = [] } = preview;
  const fault = line ? { file: files.findLast(({ Name }) => file === Name || file.endsWith(`/${Name}`))?.Name ?? file, line, column } : undefined;
  const change = (next: Draft) => saveDraft(key, next);
  const upload = (uploads: SourceFile[]) => {
    change(withUploads(source, latestDraft.current, uploads));
    onUpload?.(uploads);
  };
  const start = async () => {
    // The preview changes as the user types, so each of its questions needs an answer of its own.
    const hasSucceeded = await (sendsCredentials ? deployWithCredentials : deploy)(cluster.engine, target, edit, { ...preview, Questions: [] });
    setSkipsCheckpoint(false);
    if (hasSucceeded) onDeployed(draft);
  };
  const status = !hasContent ? 'begin' : !target.Name ? 'needsName' : !isCurrent && !isWorking && 'checking';
  return (
    <div class="source">
      <Files files={files} edited={isNew ? [] : draft.files} isReadOnly={isWorking} fault={fault} jump={jump} change={(next) => change(withFiles(source, draft, [next]))} upload={upload} />
      <div class="beside">
        {children}
        <VariableFields source={source} draft={draft} missing={missing} change={change} />
        {hasContent && error && (
          <p class="fault bad" role="alert">
            {fault && <button type="button" class="place" onClick={() => setJump({ ...fault })}>{msg('place', { file: fault.file, line: String(line), column: String(column) })}</button>}
            <span>{missing.length ? msg('fillIn', { names: missing.join(', ') }) : error}</span>
          </p>
        )}
        {hasContent && Object.keys(preview).length > 0 && <Preview name={target.Name} preview={preview} />}
        {status && <p class="muted">{msg(status)}</p>}
        {hasContent && (
          <section class="foot">
            {canSendCredentials && <LoginCheckbox value={wantsCredentials} change={setWantsCredentials} />}
            {!isSwarm && !isNew && <NoCheckpoint value={skipsCheckpoint} change={setSkipsCheckpoint} />}
            <span class="muted small">{msg('same')}</span>
            <Command line={commandOf(target, edit, isNew && target.NodeID ? cluster.nodeName(target.NodeID) : '', sendsCredentials)} />
            <p class="muted small">{msg('undone')}</p>
            <div class="buttons">
              {draft !== emptyDraft && <button type="button" class="quiet" disabled={isWorking} onClick={() => saveDraft(key, null)}>{msg('discard')}</button>}
              <button type="button" class="button go" disabled={!isCurrent || Boolean(error)} onClick={() => void start()}>{msg('go', { name: target.Name || '\u2026' })}</button>
            </div>
          </section>
        )}
      </div>
    </div>
  );
}
